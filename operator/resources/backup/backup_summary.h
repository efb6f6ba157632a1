// BackupSummary: the newest backups and restores of one cluster, as the console lists them. The operator
// passes it to the console's pod in a ConfigMap, and a console that runs elsewhere builds it itself.
//
// Threads: It is a value. Errors: none.
// Bounds: Each list has at most kRowsMax rows and kListBytesMax of JSON, so both fit into one ConfigMap.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "operator/kube/object/object.h"

namespace penstock::resources {

class BackupSummary {
 public:
  static constexpr std::size_t kRowsMax = 1000;
  static constexpr std::size_t kListBytesMax = 256 << 10;

  enum class List : std::uint8_t { kBackups, kRestores };

  // `row` comes from backup_rows.h.
  void add(List list, const kube::Json& row);
  void clear(List list) { rows_of(list) = {}; }
  // Reports that a list is incomplete, and why.
  void add_problem(std::string text) { problems_.push_back(std::move(text)); }

  // Returns backups[] and restores[], newest first, backupCount and restoreCount, which include the rows that
  // did not fit, and problems[].
  kube::Json to_json() const;
  // Also adds hasStorage, location, schedule, timeZone, nextMs and the restore of spec.restoreFrom, from the
  // spec and the status of a KafkaCluster.
  kube::Json to_json(const kube::Json& spec, const kube::Json& status) const;

 private:
  struct Rows {
    using Key = std::pair<std::int64_t, std::string>;  // This is the time and the name.
    std::map<Key, std::string> texts;
    Key newest_dropped{INT64_MIN, ""};
    std::size_t bytes = 0;
    std::size_t count = 0;
  };

  Rows& rows_of(List list) { return list == List::kBackups ? backups_ : restores_; }

  Rows backups_;
  Rows restores_;
  std::vector<std::string> problems_;
};

}  // namespace penstock::resources
