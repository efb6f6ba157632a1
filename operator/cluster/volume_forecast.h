// Forecasts the disk usage of a broker's volume, and decides when and how far the volume grows.
// ADR 0054 explains the constants.
//
// Threads: values and pure functions. Sizes are doubles, so that no projection overflows.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operator/resources/cluster/disk_forecast.h"

namespace penstock::reconcile {

// A broker starts to refuse writes when only this much of its file system is free (ADR 0053).
inline double refusal_margin_bytes(double total_bytes) {
  return std::min(0.05 * total_bytes, 10.0 * (1 << 30));
}

// This is what retention leaves of one replica on a broker's disk.
struct LocalRetention {
  std::optional<double> seconds{};  // Each limit is unset if it is unlimited.
  std::optional<double> bytes{};
  double segment_bytes = 0;
  double segment_seconds = 0;
  bool is_compacted = false;

  // Returns the names of the configs that parse() reads.
  static std::vector<std::string> config_names();
  static LocalRetention parse(const std::map<std::string, std::string>& effective_configs);
};

// This describes the replicas of one topic on one volume.
struct TopicUsage {
  std::string name;
  double bytes = 0;
  double replicas = 0;
  double written_bytes_per_second = 0;
  double net_bytes_per_second = 0;  // This is what remains after retention and compaction.
  LocalRetention retention{};

  // Returns how much the topic grows in that time, until it levels off under its retention.
  double growth_in(double seconds) const;
};

struct VolumeUsage {
  double total_bytes = 0;  // This is the size of the file system.
  double used_bytes = 0;
  std::vector<TopicUsage> topics{};
  double other_bytes_per_second = 0;  // This is the net growth of the topics that are not listed.

  double used_in(double seconds) const;
  // Returns whether the file system is larger than the volume, as with a directory on a node's disk. An
  // expansion then adds no space.
  bool is_shared(double volume_bytes) const;
  // Returns the size of the file system after the volume has been expanded to that size.
  double total_at(double volume_bytes) const;
};

// Returns the size to which a volume of `volume_bytes` should grow now, or nullopt if it is large enough.
// The result is a whole number of GiB, and is not limited to a maximum.
std::optional<double> decide_growth(const VolumeUsage& usage, double volume_bytes);

// Returns when the broker starts to refuse writes on a file system of `total_bytes`, or nullopt if that takes
// more than two weeks.
std::optional<double> seconds_until_full(const VolumeUsage& usage, double total_bytes);

// Returns up to five topics that add the most in that time, the fastest first.
std::vector<std::string> growing_topics(const VolumeUsage& usage, double seconds);

// Returns what the status should say. That is `reported` unless `found` differs enough to matter, so that a
// steady load causes no status writes. The topics of `found` are ordered as by growing_topics().
resources::DiskForecast damp_forecast(const resources::DiskForecast& reported, resources::DiskForecast found,
                                      std::int64_t now_ms);

}  // namespace penstock::reconcile
