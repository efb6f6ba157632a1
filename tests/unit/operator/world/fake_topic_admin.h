// A Kafka in memory, as the reconcilers ask it. The operator can be killed at any of its changes.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "kafka/mirror/state.h"
#include "operator/admin/kafka_answers.h"
#include "operator/admin/topic_admin.h"
#include "operator/resources/desired/desired.h"
#include "tests/support/fake_kube.h"
#include "tests/unit/operator/world/fake_access_admin.h"

namespace penstock::reconcile {

using kube::Json;

// Of the cluster's own pods; copies have none.
inline std::optional<std::int32_t> node_id_of(const Json& pod) {
  const auto node = resources::node_of_pod({.name = "demo", .ns = "kafka"}, 0, pod);
  return node ? std::optional(node->id) : std::nullopt;
}
inline bool is_broker(const Json& pod) {
  return node_id_of(pod) &&
         kube::label_of(pod, resources::kComponentLabel) != resources::kControllerComponent;
}

class FakeTopicAdmin final : public TopicAdmin, public TopicAdmins {
 public:
  explicit FakeTopicAdmin(testing::FakeKube& kube) : kube_(kube) {}
  std::shared_ptr<TopicAdmin> of(const std::string&, const std::string&) override {
    return std::shared_ptr<TopicAdmin>(std::shared_ptr<void>(), this);
  }
  void forget(const std::string& cluster_key) override { forgotten = cluster_key; }
  aio::Task<base::Result<>> replay_records(std::string topic, RecordVisitor visit) override {
    CO_TRY(check_answers());
    for (const auto& [key, value] : records[topic])
      CO_TRY(visit(key, value.empty() ? std::nullopt : std::optional<std::string_view>(value)));
    co_return base::Result<>();
  }
  aio::Task<base::Result<>> append_records(std::string topic, KeyedRecords batch, std::int64_t) override {
    if (rejects_records) co_return base::fail(base::Errc::kUnavailable, "NOT_ENOUGH_REPLICAS");
    CO_TRY(begin_change());
    records[topic].insert(records[topic].end(), batch.begin(), batch.end());
    co_return end_change();
  }
  aio::Task<base::Result<>> describe_mirrors(mirror::MirrorStates& into) override {
    CO_TRY(check_answers());
    into = mirrors;
    co_return base::Result<>();
  }
  kafka::AccessAdmin& access() override { return users; }

  // The operator dies at this change, before it or before its answer.
  void fail_after_changes(int count, bool is_done) {
    changes_left_ = count;
    is_last_done_ = is_done;
  }

  aio::Task<base::Result<std::optional<TopicState>>> describe(std::string topic) override;
  aio::Task<base::Result<TopicStates>> describe_topics(std::vector<std::string> names) override {
    TopicStates states;
    for (const std::string& name : names) {
      CO_TRY_ASSIGN(const auto state, co_await describe(name));
      if (state) states.insert_or_assign(name, *state);
    }
    co_return states;
  }
  aio::Task<base::Result<TopicState>> create(NewTopic topic) override {
    CO_TRY(check(topic.configs));
    if (create_error != 0) CO_TRY(check_answer(create_error, std::nullopt));
    const int count = static_cast<int>(brokers().size() - never_seen);
    if (topic.replication_factor > count) {
      co_return base::fail(base::Errc::kOutOfRange, "INVALID_REPLICATION_FACTOR: more replicas than the " +
                                                        std::to_string(count) + " brokers");
    }
    CO_TRY(begin_change());
    TopicState state{
        "id-" + topic.name + "-" + std::to_string(++made_), topic.partitions < 0 ? 1 : topic.partitions,
        topic.replication_factor < 0 ? std::min(3, count) : topic.replication_factor, topic.configs};
    fill(state);
    state.min_isr = min_isr_of(state);
    topics[topic.name] = state;
    CO_TRY(end_change());
    state.layout.clear();  // The answer does not tell it.
    co_return state;
  }
  aio::Task<base::Result<>> set_partitions(std::string topic, std::int32_t partitions) override {
    CO_TRY(begin_change());
    topics.at(topic).partitions = partitions;
    fill(topics.at(topic));
    co_return end_change();
  }
  aio::Task<base::Result<>> alter_configs(std::string topic, ConfigChanges wanted) override {
    for (const auto& [name, value] : wanted) {
      if (value) CO_TRY(check({{name, *value}}));
    }
    CO_TRY(begin_change());
    alter(topics.at(topic).configs, wanted);
    co_return end_change();
  }
  aio::Task<base::Result<>> remove(std::string topic_id) override {
    CO_TRY(check_answers());
    if (refuses_removal) co_return base::fail(base::Errc::kUnsupported, "TOPIC_DELETION_DISABLED: disabled");
    const auto found = std::find_if(topics.begin(), topics.end(),
                                    [&](const auto& topic) { return topic.second.id == topic_id; });
    if (found == topics.end()) co_return base::Result<>();
    CO_TRY(begin_change());
    topics.erase(found);
    co_return end_change();
  }
  aio::Task<base::Result<ConfigKinds>> describe_kinds(std::int32_t) override {
    CO_TRY(check_answers());
    co_return ConfigKinds{{"log.retention.hours", {base::ConfigType::kInt, true}},
                          {"penstock.client.zones", {base::ConfigType::kString, !supports_client_zones}},
                          {"log.retention.ms", {base::ConfigType::kLong, false}},
                          {"log.segment.bytes", {base::ConfigType::kInt, false}},
                          {"max.connections.per.ip", {base::ConfigType::kInt, false}},
                          {"auto.create.topics.enable", {base::ConfigType::kBoolean, true}}};
  }
  aio::Task<base::Result<>> check_defaults(Configs configs) override {
    CO_TRY(check_answers());
    co_return check(configs);
  }
  aio::Task<base::Result<Configs>> describe_defaults() override {
    CO_TRY(check_answers());
    if (before_describe_defaults) CO_TRY(before_describe_defaults());
    co_return defaults;
  }
  aio::Task<base::Result<>> alter_defaults(ConfigChanges wanted) override {
    if (rejects_defaults) co_return base::fail(base::Errc::kInvalidArgument, "POLICY_VIOLATION");
    CO_TRY(begin_change());
    alter(defaults, wanted);
    co_return end_change();
  }

  aio::Task<base::Result<ClusterLayout>> describe_layout() override {
    CO_TRY(check_answers());
    if (fails_layouts) co_return base::fail(base::Errc::kTimedOut, "Metadata timed out");
    ++layouts_described;
    ClusterLayout layout;
    for (const Json& pod : kube_.view(kube::kPodKind)) {
      const bool is_serving = pod["status"]["conditions"][0]["status"] == "True";
      if (is_broker(pod) && is_serving) layout.brokers.push_back({*node_id_of(pod), racks[*node_id_of(pod)]});
    }
    for (auto& [name, state] : topics) {
      fill(state);
      layout.topics[name] = state.layout;
    }
    co_return layout;
  }
  aio::Task<base::Result<Moves>> list_moves() override {
    CO_TRY(check_answers());
    Moves moves;
    for (const auto& [name, state] : topics) {
      for (std::size_t i = 0; i < state.layout.size(); ++i) {
        if (state.layout[i].is_moving()) moves[name][static_cast<std::int32_t>(i)] = state.layout[i];
      }
    }
    co_return moves;
  }
  aio::Task<base::Result<>> move(std::vector<PartitionMove> wanted) override {
    CO_TRY(begin_change());
    for (const PartitionMove& one : wanted) {
      TopicState& state = topics.at(one.topic);
      PartitionState& partition = state.layout.at(static_cast<std::size_t>(one.partition));
      const std::vector<std::int32_t> before = partition.replicas;
      if (one.keeps_factor) EXPECT_EQ(one.replicas.size(), partition.target().size());
      partition.adding = without(one.replicas, without(before, partition.adding));
      partition.removing = without(before, one.replicas);
      partition.replicas = one.replicas;
      partition.replicas.insert(partition.replicas.end(), partition.removing.begin(),
                                partition.removing.end());
      copies += without(one.replicas, before).size();
      is_unthrottled = is_unthrottled || (!partition.adding.empty() && !is_throttled(state));
    }
    moving_max = std::max(moving_max, count_moving());
    co_return end_change();
  }
  aio::Task<base::Result<>> cancel_moves(PartitionLists partitions) override;
  aio::Task<base::Result<>> elect_preferred_leaders(PartitionLists partitions) override;
  aio::Task<base::Result<LogDirs>> describe_log_dirs(std::int32_t broker,
                                                     std::optional<PartitionLists> partitions) override;
  aio::Task<view::ClusterTraffic> describe_traffic(std::vector<std::int32_t> brokers) override;
  aio::Task<base::Result<std::map<std::string, Configs>>> describe_topic_configs(
      std::vector<std::string> names, std::vector<std::string> keys) override {
    CO_TRY(check_answers());
    std::map<std::string, Configs> found;
    for (const std::string& name : names) {
      for (const auto& [key, value] : topics.at(name).configs) {
        if (std::find(keys.begin(), keys.end(), key) != keys.end()) found[name][key] = value;
      }
    }
    co_return found;
  }
  aio::Task<base::Result<std::map<std::string, Configs>>> describe_effective_configs(
      std::vector<std::string> names, std::vector<std::string> keys) override {
    CO_TRY_ASSIGN(auto found, co_await describe_topic_configs(names, keys));
    for (const std::string& name : names) found[name].insert(topic_defaults.begin(), topic_defaults.end());
    co_return found;
  }
  aio::Task<base::Result<Configs>> describe_topic_defaults() override {
    CO_TRY(check_answers());
    co_return topic_defaults;
  }
  aio::Task<base::Result<std::map<std::int32_t, Configs>>> describe_broker_configs(
      std::vector<std::int32_t> ids, std::vector<std::string>) override {
    CO_TRY(check_answers());
    std::map<std::int32_t, Configs> found;
    for (const std::int32_t id : ids) {
      if (mute_brokers.contains(id))
        co_return base::fail(base::Errc::kUnavailable, "the connection was closed");
      found[id] = broker_configs[id];
    }
    co_return found;
  }
  aio::Task<base::Result<std::vector<VolumeState>>> describe_volumes(
      std::vector<std::int32_t> ids, std::map<std::string, std::int32_t> asked) override {
    CO_TRY(check_answers());
    std::vector<VolumeState> found;
    for (VolumeState volume : volumes) {
      if (std::find(ids.begin(), ids.end(), volume.broker) == ids.end()) continue;
      std::erase_if(volume.topics, [&](const auto& one) {
        return !asked.contains(one.first) || !topics.contains(one.first);
      });
      found.push_back(std::move(volume));
    }
    co_return found;
  }
  aio::Task<base::Result<>> unregister(std::int32_t broker) override {
    CO_TRY(begin_change());
    unregistered.push_back(broker);
    co_return end_change();
  }
  // The pods that are controllers; those that may join by themselves do.
  void join_voters() {
    for (const Json& pod : kube_.view(kube::kPodKind)) {
      const auto id = node_id_of(pod);
      const auto roles = resources::plan_in_arguments(pod);
      if (id && (*id < roles.controllers || !is_broker(pod)) && roles.may_join && !unjoined.contains(*id))
        voters.insert(*id);
    }
  }
  aio::Task<base::Result<FeatureLevels>> describe_features() override {
    CO_TRY(check_answers());
    co_return features;
  }
  aio::Task<base::Result<>> update_features(FeatureLevels levels, bool is_downgrade) override {
    CO_TRY(check_answers());
    if (before_feature_update) before_feature_update();
    if (!is_downgrade && !outdated_controllers.empty()) {
      co_return base::fail(base::Errc::kInternal,
                           "INVALID_UPDATE_VERSION: Invalid update version. Controller " +
                               std::to_string(*outdated_controllers.begin()) +
                               " does not support this feature.");
    }
    CO_TRY(begin_change());
    for (const auto& [name, level] : levels) {
      EXPECT_EQ(is_downgrade, level < features[name]) << name;
      features[name] = level;
      if (level == 0) features.erase(name);
    }
    co_return end_change();
  }
  aio::Task<base::Result<>> unregister_controller(std::int32_t controller) override {
    CO_TRY(begin_change());
    outdated_controllers.erase(controller);
    co_return end_change();
  }
  aio::Task<base::Result<QuorumState>> describe_quorum() override {
    CO_TRY(check_answers());
    join_voters();
    QuorumState state{quorum_leader, committed};
    for (const Json& pod : kube_.view(kube::kPodKind)) {
      const auto id = node_id_of(pod);
      if (!id) continue;
      const bool is_behind = behind.contains(*id);
      if (!voters.contains(*id)) state.observers.push_back({*id, directory_of(*id), is_behind ? 90 : 101});
    }
    for (const std::int32_t id : voters) {
      state.voters.push_back({id, directory_of(id), behind.contains(id) ? 90 : 101});
    }
    if (!voters.contains(quorum_leader)) quorum_leader = *voters.begin();
    co_return state;
  }
  aio::Task<base::Result<>> remove_voter(QuorumReplica voter) override {
    EXPECT_EQ(voter.directory, directory_of(voter.id));
    EXPECT_GT(voters.size(), 1u);
    CO_TRY(begin_change());
    voters.erase(voter.id);
    removed_voters.push_back(voter.id);
    co_return end_change();
  }
  aio::Task<base::Result<>> alter_broker_configs(std::int32_t broker, ConfigChanges wanted) override {
    CO_TRY(begin_change());
    alter(broker_configs[broker], wanted);
    co_return end_change();
  }

  // Time passes: what is under way is done, unless `are_moves_stuck`.
  void finish_moves() {
    if (are_moves_stuck) return;
    for (auto& [name, state] : topics) {
      for (PartitionState& one : state.layout) {
        if (!one.is_moving()) continue;
        one.replicas = one.target();
        one.isr = one.replicas;
        if (std::ranges::count(one.replicas, one.leader) == 0) one.leader = one.replicas.front();
        one.adding.clear();
        one.removing.clear();
      }
      if (!state.layout.empty()) {
        state.replication_factor = static_cast<std::int32_t>(state.layout.front().replicas.size());
      }
    }
  }
  // The node ids of the broker pods that there are.
  std::vector<std::int32_t> brokers() const {
    std::vector<std::int32_t> ids;
    for (const Json& pod : kube_.view(kube::kPodKind)) {
      if (is_broker(pod)) ids.push_back(*node_id_of(pod));
    }
    std::sort(ids.begin(), ids.end());
    return ids;
  }
  std::size_t count_moving() const {
    std::size_t count = 0;
    for (const auto& [name, state] : topics) {
      for (const PartitionState& one : state.layout) count += one.is_moving();
    }
    return count;
  }

  // Time that passes before topics are told, and a failure in their place.
  std::function<aio::Task<base::Result<>>(std::string topic)> before_describe;

  std::map<std::string, TopicState> topics;
  std::vector<VolumeState> volumes;  // With what each topic takes there as long as it is there.
  std::map<std::int32_t, Configs> broker_configs;
  std::set<std::int32_t> mute_brokers;  // Requests for their configs fail.
  std::vector<std::int32_t> unregistered;
  FeatureLevels features = {{"metadata.version", 33}};
  std::set<std::int32_t> outdated_controllers;  // They are registered with a release that lacks the features.
  std::function<void()> before_feature_update;
  std::function<void()> after_change;
  std::set<std::int32_t> voters;
  std::int32_t quorum_leader = 0;
  std::int64_t committed = 100;     // Of the metadata; tests that change topics and count looks move it.
  std::set<std::int32_t> behind;    // In the metadata log.
  std::set<std::int32_t> unjoined;  // Controllers that take their time to become voters.
  std::vector<std::int32_t> removed_voters;
  std::size_t never_seen = 0;  // Of the brokers that have pods, those that have not registered yet.
  bool are_moves_stuck = false;
  bool is_unthrottled = false;  // Something was copied without a throttle.
  std::size_t moving_max = 0;
  std::size_t copies = 0;  // This counts the replicas that reassignments have added.
  int layouts_described = 0;
  std::map<std::int32_t, std::string> racks;
  bool fails_layouts = false;
  std::map<std::string, std::int64_t> partition_bytes;  // This is the size of each partition, by topic.
  std::int64_t copied_bytes = 0;  // This is the size of each replica that is being added.
  std::map<std::int32_t, std::int64_t> capacity_bytes;    // The other brokers do not report their volumes.
  std::map<std::int32_t, std::int64_t> usable_bytes_max;  // Files that await deletion have this effect.
  std::map<std::string, KeyedRecords> records;            // An empty value is a tombstone.
  bool rejects_records = false;
  bool denies_log_dirs = false;
  // These are the bytes per second that each partition receives, by topic. If unset, no broker counts
  // traffic.
  std::optional<std::map<std::string, std::vector<std::int64_t>>> write_rates;
  bool is_traffic_history_short = false;  // The brokers have just started.
  Configs defaults;
  Configs topic_defaults = {{"cleanup.policy", "delete"},
                            {"retention.bytes", "-1"},
                            {"retention.ms", "604800000"},
                            {"segment.bytes", "1073741824"},
                            {"segment.ms", "604800000"}};
  mirror::MirrorStates mirrors;
  std::function<base::Result<>()> before_describe_defaults;
  bool rejects_defaults = false;
  bool supports_client_zones = true;
  std::string refuse_config;
  std::string refuse_value;
  std::string forgotten;
  bool refuses_removal = false;
  bool is_silent = false;
  int changes = 0;
  std::int16_t create_error = 0;  // CreateTopics returns this error code of Kafka.
  FakeAccessAdmin users{{[this] { return check_answers(); }, [this] { return begin_change(); },
                         [this] { return end_change(); }}};

 private:
  static std::string directory_of(std::int32_t id) { return "directory-" + std::to_string(id); }
  base::Result<> check_answers() {
    if (kube_.is_dead()) return base::fail(base::Errc::kUnavailable, "killed");
    // Other words each time, as real errors have them.
    if (is_silent) return base::fail(base::Errc::kTimedOut, "no answer " + std::to_string(++silences_));
    return {};
  }
  base::Result<> begin_change() {
    TRY(check_answers());
    if (changes_left_ == 1 && !is_last_done_) return die();
    ++changes;
    return {};
  }
  base::Result<> end_change() {
    if (after_change) after_change();
    return changes_left_ > 0 && --changes_left_ == 0 ? die() : base::Result<>();
  }
  base::Result<> die() {
    changes_left_ = -1;
    kube_.kill();
    return base::fail(base::Errc::kUnavailable, "killed");
  }
  base::Result<> check(const Configs& configs) const {
    for (const auto& [name, value] : configs) {
      if (!refuse_value.empty() && value == refuse_value)
        return base::fail(base::Errc::kInvalidArgument,
                          "INVALID_CONFIG: Invalid value " + value + " for " + name);
    }
    if (refuse_config.empty() || !configs.contains(refuse_config)) return {};
    return base::fail(base::Errc::kInvalidArgument,
                      "INVALID_CONFIG: Unknown topic config name: " + refuse_config);
  }
  static void alter(Configs& configs, const ConfigChanges& wanted) {
    for (const auto& [name, value] : wanted) {
      if (value) configs[name] = *value;
      if (!value) configs.erase(name);
    }
  }

  static std::vector<std::int32_t> without(const std::vector<std::int32_t>& ids,
                                           const std::vector<std::int32_t>& removed) {
    std::vector<std::int32_t> rest;
    for (const std::int32_t id : ids) {
      if (std::find(removed.begin(), removed.end(), id) == removed.end()) rest.push_back(id);
    }
    return rest;
  }
  bool is_throttled(const TopicState& state) const {
    return state.configs.contains("follower.replication.throttled.replicas") &&
           state.configs.contains("leader.replication.throttled.replicas") &&
           broker_configs.contains(brokers().front()) && !broker_configs.at(brokers().front()).empty();
  }
  int min_isr_of(const TopicState& state) const {
    for (const Configs* configs : {&state.configs, &defaults}) {
      const auto found = configs->find("min.insync.replicas");
      if (found != configs->end()) return std::stoi(found->second);
    }
    return 1;
  }
  // The layout of partitions that a test or a call has only counted.
  void fill(TopicState& state) const {
    const std::vector<std::int32_t> ids = brokers();
    while (!ids.empty() && static_cast<int>(state.layout.size()) < state.partitions) {
      PartitionState one;
      for (int i = 0; i < state.replication_factor; ++i) {
        one.replicas.push_back(ids[(state.layout.size() + static_cast<std::size_t>(i)) % ids.size()]);
      }
      one.isr = one.replicas;
      one.leader = one.replicas.front();
      state.layout.push_back(std::move(one));
    }
  }

  testing::FakeKube& kube_;
  int changes_left_ = -1;
  bool is_last_done_ = false;
  int silences_ = 0;
  int made_ = 0;
};

}  // namespace penstock::reconcile
