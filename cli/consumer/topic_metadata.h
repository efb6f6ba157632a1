// TopicMetadata holds the last Metadata response about the topics that a consumer subscribes to.
//
// Lifetime: the settings outlive it.
// Threads: one. It has no clock and no socket.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "cli/consumer/partition_key.h"
#include "cli/consumer/settings.h"
#include "kafka/client/cluster.h"
#include "kafka/client/endpoint.h"

namespace penstock::consumer {

class TopicMetadata {
 public:
  struct Leader {
    std::int32_t node = -1;
    std::int32_t epoch = -1;
  };

  explicit TopicMetadata(const Settings& settings) : settings_(settings) {}

  view::TopicQuery query() const;
  // ERRORS: the topic's name or pattern is invalid, or the topic is not authorized.
  base::Result<> apply(const view::Cluster& cluster);

  bool is_loaded() const { return is_loaded_; }
  bool has_topics() const { return !topics_.empty(); }
  // Returns the names that the member subscribes to. A named topic need not exist.
  std::vector<std::string> subscription() const;
  // These return nothing for a topic, leader or broker that the last response lacks.
  std::optional<std::string> topic_name(const base::Uuid& topic_id) const;
  std::optional<Leader> leader(const PartitionKey& key) const;
  std::optional<kafka::Endpoint> endpoint(std::int32_t node) const;
  // Returns "orders-3", with the topic's ID if its name is unknown.
  std::string describe(const PartitionKey& key) const;

 private:
  struct Topic {
    std::string name;
    std::map<std::int32_t, Leader> leaders{};
  };

  const Settings& settings_;
  bool is_loaded_ = false;
  std::map<base::Uuid, Topic> topics_;
  std::map<std::int32_t, kafka::Endpoint> brokers_;
};

}  // namespace penstock::consumer
