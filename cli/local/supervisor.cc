#include "cli/local/supervisor.h"

#include <string.h>
#include <sys/wait.h>

#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "base/log.h"
#include "cli/home/programs.h"
#include "cli/local/default_storage.h"
#include "cli/local/start_plan.h"
#include "operator/resources/desired/console.h"

namespace penstock::cli {

namespace fs = std::filesystem;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr base::Logger supervisor_log("supervisor");
constexpr const char* kConsolePropertiesFile = "run/console.properties";
constexpr int kRestartsPerMinuteMax = 20;
constexpr std::chrono::seconds kRestartInterval{1};
constexpr std::chrono::seconds kConsoleRestartInterval{5};
constexpr std::chrono::seconds kRotationInterval{5};

}  // namespace

Supervisor::Supervisor(LocalHome home, std::string program_directory, std::string manifests, int port)
    : home_(std::move(home)),
      program_directory_(std::move(program_directory)),
      manifests_(std::move(manifests)),
      port_(port),
      runtime_{kRuntimeProgram},
      operator_{kOperatorProgram},
      console_{kConsoleProgram} {}

std::vector<std::string> Supervisor::arguments_for(const Program& program) const {
  if (&program == &runtime_) {
    std::vector<std::string> arguments = {"--home", home_.path(), "--manifests", manifests_};
    // The brokers' other ports are fixed, so two clusters need different addresses too.
    if (port_ != 0) arguments.insert(arguments.begin(), {"--network", std::to_string(port_)});
    if (is_checkout_manifest(manifests_)) arguments.insert(arguments.begin(), "--default-storage");
    return arguments;
  }
  // Traffic between the nodes stays on this machine, so they use TLS only if the manifest asks for it.
  if (&program == &operator_)
    return {"--kubeconfig", home_.kubeconfig(), "--health", "127.0.0.1:0", "--guard-new-clusters=false"};
  const int port = is_port_in_use(resources::kConsolePort) ? 0 : resources::kConsolePort;
  return {"console",         "--listen",         fmt::format("127.0.0.1:{}", port),  "--access",
          "read-write",      "--command-config", home_.file(kConsolePropertiesFile), "--status-kubeconfig",
          home_.kubeconfig()};
}

Result<> Supervisor::start_or_adopt(Program& program) {
  program.restart_after = Clock::now() + (&program == &console_ ? kConsoleRestartInterval : kRestartInterval);
  const bool is_first_start = !program.log;
  program.process = find_program(home_, program.name);
  std::error_code ignored;
  // A new kubeconfig shows that the API is serving, and a new console log begins with the console's address.
  if (!program.process && &program == &runtime_ && is_first_start) fs::remove(home_.kubeconfig(), ignored);
  if (!program.process && &program == &console_) fs::resize_file(home_.log(program.name), 0, ignored);
  program.log.emplace(home_.log(program.name));
  if (program.process) return {};
  TRY_ASSIGN(program.process, start_program(home_, program_directory_, program.name, arguments_for(program)));
  return {};
}

std::optional<std::string> Supervisor::collect_exit(Program& program) {
  if (!program.process || local::is_alive(program.process)) return std::nullopt;
  const pid_t pid = std::exchange(program.process, {}).pid;
  // An adopted process is not a child, so its exit status is unknown.
  std::string how = "exited";
  if (int status = 0; ::waitpid(pid, &status, 0) == pid) {
    how = WIFSIGNALED(status) ? fmt::format("was terminated by signal {} ({})", WTERMSIG(status),
                                            ::strsignal(WTERMSIG(status)))
                              : fmt::format("exited with status {}", WEXITSTATUS(status));
  }
  return fmt::format("{} {}. {}", program.name, how, program.log->excerpt());
}

Result<> Supervisor::advance_startup() {
  for (Program* program : {&runtime_, &operator_})
    if (auto exit = collect_exit(*program)) return fail(Errc::kUnavailable, std::move(*exit));
  if (!runtime_.log) TRY(start_or_adopt(runtime_));
  std::error_code ignored;
  if (!operator_.log && fs::exists(home_.kubeconfig(), ignored)) TRY(start_or_adopt(operator_));
  return {};
}

Result<> Supervisor::start_console(const std::string& client_properties) {
  TRY(home_.write(kConsolePropertiesFile, client_properties));
  return start_or_adopt(console_);
}

Result<> Supervisor::supervise() {
  const Clock::time_point now = Clock::now();
  if (now >= restarts_counted_until_) {
    recent_restarts_ = 0;
    restarts_counted_until_ = now + std::chrono::minutes(1);
  }
  for (Program* program : {&runtime_, &operator_, &console_}) {
    if (const auto exit = collect_exit(*program)) {
      supervisor_log.warn("Restarting {}", program->name);
      fmt::print(stderr, "{}\n", *exit);
    }
    if (program->process || !program->log || now < program->restart_after) continue;
    // Kafka keeps running without its console.
    if (program != &console_ && ++recent_restarts_ > kRestartsPerMinuteMax) {
      return fail(Errc::kUnavailable, fmt::format("{} keeps exiting and is no longer restarted. See {}.",
                                                  program->name, home_.log(program->name)));
    }
    if (const Result<> started = start_or_adopt(*program); !started)
      supervisor_log.warn("Failed to restart {}: {}", program->name, started.error().what());
  }
  if (now >= next_rotation_) {
    next_rotation_ = now + kRotationInterval;
    rotate_logs(home_, kLocalLogBytesMax);
  }
  return {};
}

Result<> Supervisor::stop() {
  for (Program* program : {&console_, &operator_, &runtime_}) {
    TRY(stop_processes({program->process}));
    (void)collect_exit(*program);
  }
  return stop_programs(home_);
}

}  // namespace penstock::cli
