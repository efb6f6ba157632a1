#include "operator/cluster/volume_forecast.h"

#include <algorithm>
#include <cmath>

#include "base/config_text.h"

namespace penstock::reconcile {
namespace {

constexpr double kHourSeconds = 3600;
constexpr double kGibibyte = 1024.0 * 1024 * 1024;

// A volume grows when its usage will reach kGrowthThreshold within the longest time for which a cloud refuses
// another change. Below kRateTrustedShare, only a volume that is about to fill grows, because a short burst
// would otherwise buy space that can never be returned.
constexpr double kGrowthThreshold = 0.8;
constexpr double kCooldownSeconds = 6 * kHourSeconds;
constexpr double kRateTrustedShare = 0.5;
constexpr double kImminentSeconds = 15 * 60;
// After a step, the volume is kTargetShare full when kStepSeconds have passed.
constexpr double kTargetShare = 0.7;
constexpr double kStepSeconds = 24 * kHourSeconds;
constexpr double kStepFactorMin = 1.25;
// A file system has at least this share of its volume's size.
constexpr double kFileSystemShareMin = 0.9;
constexpr double kSharedFileSystemFactor = 1.25;

// A forecast appears within the first time, and disappears beyond the second.
constexpr std::int64_t kForecastShownMs = 7 * 24 * 3'600'000LL;
constexpr double kForecastHorizonSeconds = 14 * 24 * kHourSeconds;
constexpr std::int64_t kForecastToleranceMinMs = 5 * 60'000;
constexpr std::size_t kGrowingTopicsMax = 5;
constexpr double kGrowingTopicShareMin = 0.05;

}  // namespace

std::vector<std::string> LocalRetention::config_names() {
  return {"cleanup.policy",         "retention.ms",       "retention.bytes",
          "segment.bytes",          "segment.ms",         "remote.storage.enable",
          "local.retention.bytes",  "local.retention.ms", "remote.log.copy.disable",
          "penstock.retention.hold"};
}

LocalRetention LocalRetention::parse(const std::map<std::string, std::string>& effective_configs) {
  const auto text = [&](const std::string& name) {
    const auto found = effective_configs.find(name);
    return found == effective_configs.end() ? std::string() : found->second;
  };
  const auto number = [&](const std::string& name, double otherwise) {
    return base::parse_config_double(text(name)).value_or(otherwise);
  };
  const bool is_tiered = text("remote.storage.enable") == "true" && text("remote.log.copy.disable") != "true";
  const auto limit = [&](const std::string& name) {
    // A local retention of -2 stands for the total retention.
    const double local = is_tiered ? number("local." + name, -2) : -2;
    return local == -2 ? number(name, -1) : local;
  };
  LocalRetention retention{.segment_bytes = number("segment.bytes", 0),
                           .segment_seconds = number("segment.ms", 0) / 1000,
                           .is_compacted = text("cleanup.policy").contains("compact")};
  if (!text("cleanup.policy").contains("delete") || text("penstock.retention.hold") == "true")
    return retention;
  if (const double ms = limit("retention.ms"); ms >= 0) retention.seconds = ms / 1000;
  if (const double bytes = limit("retention.bytes"); bytes >= 0) retention.bytes = bytes;
  return retention;
}

double TopicUsage::growth_in(double seconds) const {
  double growth = (retention.is_compacted ? net_bytes_per_second : written_bytes_per_second) * seconds;
  // Retention deletes whole segments, so each replica can exceed its limit by one.
  const double segments =
      std::min(replicas * retention.segment_bytes, written_bytes_per_second * retention.segment_seconds);
  if (retention.seconds)
    growth = std::min(growth, written_bytes_per_second * *retention.seconds + segments - bytes);
  if (retention.bytes) growth = std::min(growth, replicas * *retention.bytes + segments - bytes);
  return std::max(growth, 0.0);
}

double VolumeUsage::used_in(double seconds) const {
  double bytes = used_bytes + other_bytes_per_second * seconds;
  for (const TopicUsage& topic : topics) bytes += topic.growth_in(seconds);
  return bytes;
}

bool VolumeUsage::is_shared(double volume_bytes) const {
  // Providers round a small volume up to a whole GiB.
  return total_bytes > std::max(volume_bytes, kGibibyte) * kSharedFileSystemFactor;
}

double VolumeUsage::total_at(double volume_bytes) const {
  return std::max(total_bytes, volume_bytes * kFileSystemShareMin);
}

std::optional<double> decide_growth(const VolumeUsage& usage, double volume_bytes) {
  // A sample from before the last expansion must not cause another one.
  const double total = usage.total_at(volume_bytes);
  const bool is_filling = usage.used_bytes >= total * kRateTrustedShare &&
                          usage.used_in(kCooldownSeconds) >= total * kGrowthThreshold;
  if (!is_filling && usage.used_in(kImminentSeconds) < total) return std::nullopt;
  const double wanted = std::max(usage.used_in(kStepSeconds) / kTargetShare, volume_bytes * kStepFactorMin);
  return std::ceil(wanted / kGibibyte) * kGibibyte;
}

std::optional<double> seconds_until_full(const VolumeUsage& usage, double total_bytes) {
  const double full_bytes = total_bytes - refusal_margin_bytes(total_bytes);
  if (usage.used_in(kForecastHorizonSeconds) < full_bytes) return std::nullopt;
  double early = 0;
  double late = kForecastHorizonSeconds;
  while (late - early > 1) {
    const double middle = (early + late) / 2;
    (usage.used_in(middle) < full_bytes ? early : late) = middle;
  }
  return early;
}

std::vector<std::string> growing_topics(const VolumeUsage& usage, double seconds) {
  seconds = std::max(seconds, 1.0);
  const double least = (usage.used_in(seconds) - usage.used_bytes) * kGrowingTopicShareMin;
  std::vector<std::pair<double, std::string>> ranked;
  for (const TopicUsage& topic : usage.topics) {
    if (const double growth = topic.growth_in(seconds); growth > 0) ranked.emplace_back(-growth, topic.name);
  }
  std::ranges::sort(ranked);
  // If many topics grow alike, none reaches the share, and the fastest are named all the same.
  const bool has_leaders = !ranked.empty() && -ranked.front().first >= least;
  std::vector<std::string> names;
  for (const auto& [negated, name] : ranked) {
    if (names.size() < kGrowingTopicsMax && (!has_leaders || -negated >= least)) names.push_back(name);
  }
  return names;
}

resources::DiskForecast damp_forecast(const resources::DiskForecast& reported, resources::DiskForecast found,
                                      std::int64_t now_ms) {
  if (!found.filling) return found;
  resources::DiskForecast::Filling& next = *found.filling;
  const std::int64_t remaining_ms = next.full_at_ms - now_ms;
  if (!reported.filling && remaining_ms > kForecastShownMs) return reported;
  if (const auto& last = reported.filling) {
    const std::int64_t error_ms = std::abs(std::max(last->full_at_ms, now_ms) - next.full_at_ms);
    // Topics that grow alike change their order, so only an entirely different list counts.
    const bool has_same_cause =
        next.topics.empty() || std::ranges::find_first_of(next.topics, last->topics) != next.topics.end() ||
        (next.topics.size() == kGrowingTopicsMax && last->topics.size() == kGrowingTopicsMax);
    if (error_ms <= std::max(remaining_ms / 4, kForecastToleranceMinMs) && has_same_cause &&
        last->size == next.size)
      return reported;
  }
  next.full_at_ms -= next.full_at_ms % 60'000;
  std::ranges::sort(next.topics);
  return found;
}

}  // namespace penstock::reconcile
