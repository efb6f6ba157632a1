#include "cli/client/admin_command.h"

#include <algorithm>
#include <charconv>
#include <cstdio>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/client/session.h"
#include "cli/framework/output.h"

namespace penstock::cli {

using base::Result;

Result<int> run_admin(const Options& options, const AdminWork& work) {
  TRY_ASSIGN(auto client, admin_options_of(options));
  Result<> done;
  run_with_admin(std::move(client), [&](kafka::AdminClient& admin) -> aio::Task<int> {
    done = co_await work(admin);
    co_return 0;
  });
  if (done) return 0;
  (void)flush_output();  // In the order in which it happened.
  fmt::print(stderr, "{}\n", done.error().what());
  return 1;
}

Result<std::vector<std::int32_t>> read_numbers(const Options& options, std::string_view name) {
  const std::string text = options.value_or(name, "");
  std::vector<std::int32_t> numbers;
  for (const std::string& part : base::split_list(text)) {
    std::int32_t number = 0;
    const auto [end, error] = std::from_chars(part.data(), part.data() + part.size(), number);
    if (error != std::errc() || end != part.data() + part.size()) {
      return base::fail(
          base::Errc::kInvalidArgument,
          fmt::format("--{} expects a comma separated list of numbers, but received: {}", name, text));
    }
    numbers.push_back(number);
  }
  return numbers;
}

}  // namespace penstock::cli
