#include "broker/handlers/configs/loggers.h"

#include <algorithm>
#include <array>
#include <optional>

#include <fmt/core.h>

#include "base/json_string.h"
#include "base/log_control.h"
#include "broker/handlers/request_log.h"

namespace penstock::handlers {

namespace {

using kafka::ErrorCode;

constexpr std::string_view kRoot = "root";
constexpr std::string_view kRequests = "kafka.request.logger";
constexpr base::Duration kRequestsTime = std::chrono::minutes(10);
// Every base::Logger of a broker; a test compares them with the source.
constexpr auto kModules = std::to_array<std::string_view>({"audit",
                                                           "authorizer",
                                                           "backup",
                                                           "cleaner",
                                                           "controller-registrar",
                                                           "controller-router",
                                                           "coordinator",
                                                           "directories",
                                                           "handlers",
                                                           "http",
                                                           "internal-topics",
                                                           "lifecycle",
                                                           "metadata",
                                                           "mirror",
                                                           "net",
                                                           "objects",
                                                           "raft",
                                                           "reactor",
                                                           "replication",
                                                           "scrubber",
                                                           "security",
                                                           "server",
                                                           "share",
                                                           "share-coordinator",
                                                           "storage",
                                                           "tiered-storage",
                                                           "traffic",
                                                           "transactions"});
constexpr std::array<std::string_view, 4> kLevelNames = {"DEBUG", "INFO", "WARN", "ERROR"};

std::optional<base::LogLevel> level_of(std::string_view name) {
  if (name == "TRACE") return base::LogLevel::kDebug;
  if (name == "FATAL") return base::LogLevel::kError;
  const auto* found = std::ranges::find(kLevelNames, name);
  if (found == kLevelNames.end()) return std::nullopt;
  return static_cast<base::LogLevel>(found - kLevelNames.begin());
}

std::string_view name_of(base::LogLevel level) { return kLevelNames[static_cast<std::size_t>(level)]; }

metadata::Refused check_logger_change(const LoggerChange& change) {
  if (change.operation != LoggerChange::kSet && change.operation != LoggerChange::kDelete)
    return {ErrorCode::kInvalidRequest, "Only SET and DELETE are allowed for the BROKER_LOGGER resource"};
  if (change.logger != kRoot && change.logger != kRequests &&
      std::ranges::find(kModules, change.logger) == kModules.end())
    return {ErrorCode::kInvalidConfig, fmt::format("Logger {:.200} does not exist!", change.logger)};
  if (change.operation == LoggerChange::kDelete) {
    if (change.logger != kRoot) return {};
    return {ErrorCode::kInvalidRequest, "Removing the log level of the root logger is not allowed"};
  }
  if (level_of(change.level)) return {};
  return {
      ErrorCode::kInvalidConfig,
      fmt::format("Cannot set the log level of {} to {:.200} as it is not a supported log level. Valid log "
                  "levels are DEBUG, ERROR, FATAL, INFO, TRACE, WARN",
                  change.logger, change.level)};
}

}  // namespace

metadata::Refused check_loggers_node(std::int32_t node, const std::string& resource_name) {
  if (resource_name == std::to_string(node)) return {};
  return {ErrorCode::kInvalidRequest,
          fmt::format("Unexpected broker id, expected {}, but received {:.200}", node, resource_name)};
}

metadata::Refused check_logger_changes(const std::vector<LoggerChange>& changes) {
  for (auto change = changes.begin(); change != changes.end(); ++change) {
    if (auto refused = check_logger_change(*change)) return refused;
    if (std::ranges::find(changes.begin(), change, change->logger, &LoggerChange::logger) != change)
      return {ErrorCode::kInvalidRequest, "Error due to duplicate config keys"};
  }
  return {};
}

void change_loggers(const std::vector<LoggerChange>& changes, std::string_view who, RequestLog* requests,
                    base::MonoTime now) {
  for (const LoggerChange& change : changes) {
    const auto level = change.operation == LoggerChange::kSet ? level_of(change.level) : std::nullopt;
    const base::LogLevel before = base::log_level_of(change.logger);
    if (change.logger == kRoot) {
      base::set_log_level(*level);
    } else if (change.logger != kRequests) {
      base::set_module_log_level(change.logger, level);
    } else if (requests != nullptr && level == base::LogLevel::kDebug) {
      requests->start({.until = now + kRequestsTime}, now);
    } else if (requests != nullptr) {
      requests->stop();
    }
    const base::LogLevel after = base::log_level_of(change.logger);
    if (after == before) continue;
    // Whatever the levels are: nobody silences a log unseen.
    base::write_log_always(base::LogLevel::kInfo, "server",
                           fmt::format("Log level changed by {}: logger {} is now at {}",
                                       base::quoted_name(who), change.logger, name_of(after)));
  }
}

std::vector<std::pair<std::string_view, std::string_view>> logger_levels(RequestLog* requests,
                                                                         base::MonoTime now) {
  std::vector<std::pair<std::string_view, std::string_view>> levels;
  levels.emplace_back(kRoot, name_of(base::log_level_of(kRoot)));
  for (const std::string_view module : kModules)
    levels.emplace_back(module, name_of(base::log_level_of(module)));
  levels.emplace_back(kRequests, requests != nullptr && requests->filter(now) ? "DEBUG" : "WARN");
  return levels;
}

}  // namespace penstock::handlers
