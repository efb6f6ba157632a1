// Makes a mirror's topics follow the source's: new topics, new partitions and configs. It stops the topics
// whose source was deleted or recreated, and never deletes one.
//
// Threads: the reactor of the mirrors. Lifetime: the context and the client outlive it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/mirror/topic_creator.h"

namespace penstock::mirror {

class TopicSync {
 public:
  TopicSync(const MirrorContext& context, SourceClient& source)
      : context_(context), source_(source), creator_(context) {}

  // Without `checks_configs`, it reads only the configs of new topics. A dry run only finds the problems.
  // ERRORS: those of SourceClient and of TopicCreator::check_brokers().
  aio::Task<base::Result<>> sync(SourceCluster source, bool checks_configs);

  // These describe the last sync. A stopped topic has its reason in its configs instead.
  const TopicProblems& problems() const { return problems_; }
  std::vector<std::string> warnings() const;
  // Returns the selected topics of the source that have no copy, or whose copy may have other configs.
  const std::set<std::string>& unsettled() const { return unsettled_; }
  // These name the configs of the source's topics that their copies do not get.
  const std::set<std::string>& skipped_configs() const { return skipped_configs_; }
  const std::set<std::string>& cluster_configs() const { return cluster_configs_; }
  // Returns the selected topics that use tiered storage in the source.
  const std::set<std::string>& tiered_topics() const { return tiered_topics_; }
  const TopicCreator& creator() const { return creator_; }

 private:
  struct Round {
    SourceCluster source;
    LocalTopics local;
    ConfigsByTopic configs{};
    TopicProblems problems{};
    std::set<std::string> unsettled{};
    std::size_t topic_count = 0;
  };

  struct PendingIncrease {
    std::int64_t delete_retention_ms = 0;
    std::int64_t first_seen_ms = 0;
  };

  aio::Task<base::Result<>> describe_unlisted(Round& round);
  bool is_wanted(const Round& round, const std::string& name) const;
  void note_configs(const ConfigsByTopic& all, bool is_complete);
  aio::Task<> sync_topic(Round& round, const std::string& name);
  std::optional<Problem> count_failed_creation(const std::string& name, const base::Error& error);
  aio::Task<base::Result<>> follow(Round& round, const LocalTopic& local, const SourceTopic& source);
  bool must_delay_delete_retention(const LocalTopic& local, const std::string& value);
  aio::Task<base::Result<>> stop_if_confirmed(const LocalTopic& local, Problem why);
  aio::Task<base::Result<>> add_partitions(const LocalTopic& local, std::size_t count) const;
  aio::Task<base::Result<>> create(Round& round, const std::string& name, const SourceTopic& source);

  const MirrorContext& context_;
  SourceClient& source_;
  TopicCreator creator_;
  TopicProblems problems_;
  std::set<std::string> unsettled_;
  std::set<std::string> skipped_configs_;
  std::set<std::string> cluster_configs_;
  std::set<std::string> tiered_topics_;
  std::map<std::string, int> suspicions_;  // These count the syncs in a row that would stop a topic.
  std::map<std::string, int> failed_creations_;
  std::map<std::string, PendingIncrease> increases_;  // Only unsettled topics have one.
};

}  // namespace penstock::mirror
