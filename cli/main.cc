#include <string>
#include <vector>

#include "base/log.h"
#include "base/standard_error.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"

int main(int argc, char** argv) {
  penstock::base::ignore_failures_of_stderr();
  penstock::cli::escape_stderr_on_terminal();
  penstock::base::set_log_level(penstock::base::LogLevel::kWarn);
  const std::vector<std::string> args(argv, argv + argc);
  return penstock::cli::run(args);
}
