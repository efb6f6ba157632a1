// Folds the records of a Kafka Connect status topic into the latest status of each connector and task.
//
// Threads: values, which one thread uses at a time.
// Source:  KafkaStatusBackingStore of Apache Kafka.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "cli/console/record_scan.h"

namespace penstock::console {

// The status of a connector or a task. Every text is cut to a fixed size.
struct ConnectStatus {
  std::string state{};
  std::string worker{};
  std::int64_t generation = 0;
  std::int64_t timestamp_ms = 0;
  std::string error{};       // This is the first line of the trace.
  std::string root_cause{};  // This is the trace's last "Caused by", if it has one.
  std::string trace{};
  std::size_t trace_bytes = 0;  // This is the size before the cut.
};

struct ConnectorStatuses {
  // Tasks can be in other partitions than their connector. This status is missing if it was deleted or lost.
  std::optional<ConnectStatus> connector{};
  std::map<std::int32_t, ConnectStatus> tasks{};
};

class ConnectStatusTable {
 public:
  // Pass the records of each partition in order. Like a worker, the table ignores invalid ones.
  void apply(const Found& record);

  const std::map<std::string, ConnectorStatuses>& connectors() const { return connectors_; }
  // Returns the number of statuses of connectors and tasks.
  std::size_t size() const { return size_; }
  // Returns whether any record had the key of a status topic.
  bool is_confirmed() const { return is_confirmed_; }
  // Returns why a record that may hold a status could not be read, or an empty string.
  const std::string& problem() const { return problem_; }

 private:
  void apply_connector(const std::string& name, const Found& record);
  void apply_task(const std::string& id, const Found& record);
  std::optional<ConnectStatus> parse(const Found& record);

  std::map<std::string, ConnectorStatuses> connectors_;
  std::size_t size_ = 0;
  bool is_confirmed_ = false;
  std::string problem_;
};

}  // namespace penstock::console
