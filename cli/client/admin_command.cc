#include "cli/client/admin_command.h"

#include <algorithm>
#include <charconv>
#include <cstdio>

#include <fmt/format.h>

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

std::string trimmed(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t");
  if (begin == std::string_view::npos) return {};
  return std::string(text.substr(begin, text.find_last_not_of(" \t") - begin + 1));
}

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> parts;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find(',', begin), text.size());
    std::string_view part = text.substr(begin, end - begin);
    while (part.starts_with(' ')) part.remove_prefix(1);
    while (part.ends_with(' ')) part.remove_suffix(1);
    if (!part.empty()) parts.emplace_back(part);
    begin = end + 1;
  }
  return parts;
}

Result<std::vector<std::int32_t>> read_numbers(const Options& options, std::string_view name) {
  const std::string text = options.value_or(name, "");
  std::vector<std::int32_t> numbers;
  for (const std::string& part : split_list(text)) {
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
