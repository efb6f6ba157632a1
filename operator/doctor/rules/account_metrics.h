// What the brokers report of the accounts of mirrors and restores. The doctor and the console both read it.
//
// Threads: It is a value. Bounds: It keeps at most 200 gaps and 200 topics.
#pragma once

#include <compare>
#include <map>
#include <set>
#include <string>

#include "base/metrics_parser.h"

namespace penstock::diagnosis {

struct AccountGap {
  bool is_of_mirror = false;
  std::string name;  // This is the name of the mirror, or of the restored backup.
  std::string state;
  std::string item;

  friend auto operator<=>(const AccountGap&, const AccountGap&) = default;
};

struct AccountMetrics {
  std::set<AccountGap> gaps{};
  std::map<std::string, std::string>
      unfinished_topics{};  // Each has the name of the backup that it is restored from.
  bool is_restore_running = false;

  // Ignores a sample of any other metric.
  void read(const base::MetricSample& sample);
  void add(const AccountMetrics& other);
};

}  // namespace penstock::diagnosis
