#include "cli/rebalance/settings.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "cli/framework/refuse.h"
#include "operator/rebalance/throttle.h"
#include "operator/resources/values/quantity.h"

namespace penstock::cli {

namespace {

constexpr double kThrottleBytesMax = 1e15;

constexpr struct {
  std::string_view option;
  std::string_view instead;
} kOperatorOptions[] = {
    {"cancel", "set spec.balancing.mode to Off"},
    {"drain", "lower spec.replicas or the replicas of a pool"},
    {"throttle", "set spec.balancing.bytesPerSecond"},
    {"max-moves", "set spec.balancing.maxMoves"},
    {"exclude", "set spec.balancing.excludedTopics"},
    {"repair-racks", "set spec.balancing.mode to Continuous"},
    {"balance-disks", "set spec.balancing.mode to Continuous"},
    {"ignore-traffic", "set spec.balancing.mode to OnScale"},
    {"disk-limit", "raise spec.storage.size"},
};

base::Result<std::int64_t> parse_throttle(const std::string& text) {
  const auto rate = resources::parse_quantity(text);
  if (rate && *rate >= static_cast<double>(reconcile::kMoveBytesPerSecondMin) && *rate <= kThrottleBytesMax)
    return static_cast<std::int64_t>(*rate);
  return refuse(fmt::format(
      "--throttle must be at least 1Ki bytes per second, such as 50Mi or 10000000, not '{}'", text));
}

bool is_topic_pattern(std::string_view text) {
  if (text.empty()) return false;
  if (text.ends_with('*')) text.remove_suffix(1);
  return std::ranges::all_of(
      text, [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; });
}

base::Result<reconcile::BalanceRequest> read_balance_request(const Options& options) {
  reconcile::BalanceRequest request;
  if (const auto throttle = options.value("throttle")) {
    TRY_ASSIGN(request.bytes_per_second, parse_throttle(*throttle));
    request.hard_limit_name = "--throttle";
  }
  TRY_ASSIGN(const auto moves_max, options.number("max-moves", 1, 1000));
  if (moves_max) request.moves_max = static_cast<std::size_t>(*moves_max);
  for (const std::string& pattern : options.values("exclude")) {
    if (!is_topic_pattern(pattern))
      return refuse(
          fmt::format("--exclude must be a topic name, or a prefix followed by *, not '{}'", pattern));
    request.excluded_topics.push_back(pattern);
  }
  TRY_ASSIGN(const auto drained, read_numbers(options, "drain"));
  if (options.has("drain") && drained.empty()) return refuse("--drain must name at least one broker");
  request.leaving.insert(drained.begin(), drained.end());
  request.goals.repair_racks = options.has("repair-racks");
  request.goals.relieve_disks = request.goals.balance_bytes = options.has("balance-disks");
  request.ignores_traffic = options.has("ignore-traffic");
  request.goals.balance_traffic = !request.ignores_traffic;
  TRY_ASSIGN(const auto limit, options.number("disk-limit", 1, 100));
  if (limit) {
    request.goals.disk_limit_percent = static_cast<int>(*limit);
    request.goals.required_disk_limit_percent =
        std::max(request.goals.required_disk_limit_percent, request.goals.disk_limit_percent);
  }
  return request;
}

}  // namespace

base::Result<RebalanceSettings> read_rebalance_settings(const Options& options) {
  if (!options.positional().empty()) {
    const char* advice = options.has("drain")     ? "separate the brokers of --drain with commas"
                         : options.has("exclude") ? "repeat --exclude for each topic, and quote a *"
                                                  : "select the cluster with --bootstrap-server or --kafka";
    return refuse(fmt::format("unexpected argument '{}'; {}", options.positional().front(), advice));
  }
  RebalanceSettings settings{.is_dry_run = options.has("dry-run"),
                             .is_confirmed = options.has("yes"),
                             .cancels = options.has("cancel"),
                             .ignores_operator = options.has("ignore-operator")};
  if (settings.cancels && settings.is_dry_run) return refuse("--cancel cannot be used with --dry-run");
  TRY_ASSIGN(settings.format, format_of(options));
  TRY_ASSIGN(settings.request, read_balance_request(options));
  TRY_ASSIGN(const auto timeout_s, options.number("timeout", 0, INT32_MAX));
  TRY_ASSIGN(const auto patience_s, options.number("patience", 1, INT32_MAX));
  if (timeout_s) settings.limits.timeout = base::seconds(*timeout_s);
  if (patience_s) settings.limits.patience = base::seconds(*patience_s);
  for (const auto& [option, instead] : kOperatorOptions) {
    if (options.has(option) && settings.operator_conflict.empty())
      settings.operator_conflict = fmt::format("Instead of --{}, {}", option, instead);
  }
  return settings;
}

}  // namespace penstock::cli
