// Provides the command line, the clock and the error exit of the benchmark's programs.
//
// Errors: a measurement that met an error is worthless, so every error ends the process with status 1.
// Threads: any.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace penstock::bench {

inline constexpr std::int64_t kSecondNs = 1'000'000'000;
inline constexpr std::int64_t kNever = INT64_MAX;

[[noreturn]] void fail(std::string_view message);
// Fails with the text of errno.
[[noreturn]] void fail_system_call(std::string_view action);

// Returns CLOCK_MONOTONIC, which all processes of a machine share.
std::int64_t now_ns();

struct Option {
  std::string_view name;
  std::string_view default_value;
  std::string_view help;
};

// Holds the values of `--name value` options. `--help` prints the options and exits.
class Options {
 public:
  Options(int argc, char** argv, std::span<const Option> known);

  const std::string& text(const std::string& name) const { return values_.at(name); }
  // These fail unless the value is within the bounds.
  double decimal(const std::string& name, double min, double max) const;
  int integer(const std::string& name, int min, int max = INT32_MAX) const;
  // Returns a list of positive integers that commas separate.
  std::vector<int> integers(const std::string& name) const;

 private:
  std::map<std::string, std::string> values_;
};

}  // namespace penstock::bench
