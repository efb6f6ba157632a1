#include "operator/server/log_levels.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/log_control.h"
#include "base/text.h"

namespace penstock::server {
namespace {

constexpr std::array<std::string_view, 5> kLoggingModules = {"election", "kube", "operator", "reactor",
                                                             "reconcile"};

struct AskedLevels {
  std::optional<base::LogLevel> common;
  std::array<std::optional<base::LogLevel>, kLoggingModules.size()> of_modules;
};

base::Result<AskedLevels> read_levels(std::string text) {
  std::erase(text, ' ');
  AskedLevels asked;
  for (const std::string_view item : base::split_terminated(text, ',')) {
    const std::size_t equals = item.find('=');
    if (equals == std::string_view::npos) {
      TRY_ASSIGN(asked.common, base::parse_log_level(item));
      continue;
    }
    const auto module = std::ranges::find(kLoggingModules, item.substr(0, equals));
    if (module == kLoggingModules.end()) {
      return base::fail(base::Errc::kInvalidArgument,
                        fmt::format("unknown module '{}': expected one of {}", item.substr(0, equals),
                                    fmt::join(kLoggingModules, ", ")));
    }
    TRY_ASSIGN(asked.of_modules[static_cast<std::size_t>(module - kLoggingModules.begin())],
               base::parse_log_level(item.substr(equals + 1)));
  }
  return asked;
}

}  // namespace

void LogLevels::follow(const std::string& annotation) {
  if (std::exchange(seen_, annotation) == annotation) return;
  const auto tell = [](base::LogLevel level, std::string text) {
    std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    base::write_log_always(level, "operator",
                           fmt::format("Lease annotation {} changed: {:.200}", kLogLevelAnnotation, text));
  };
  const auto asked = read_levels(annotation);
  if (!asked) return tell(base::LogLevel::kWarn, asked.error().what() + "; keeping the current log levels");
  base::set_log_level(asked->common.value_or(usual_));
  for (std::size_t i = 0; i < kLoggingModules.size(); ++i)
    base::set_module_log_level(kLoggingModules[i], asked->of_modules[i]);
  tell(base::LogLevel::kInfo,
       annotation.empty() ? "removed; restoring the log level from startup" : annotation);
}

}  // namespace penstock::server
