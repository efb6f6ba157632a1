// TopicAdmin over Kafka's admin protocol, and the pool of them: one client for each cluster.
//
// Threads: one reactor.
// Lifetime: stop() the pool before its destruction; it ends every client's calls. Whoever still holds a
// client lets it go before the pool does.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "base/random.h"
#include "kafka/client/access_admin.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/configs.h"
#include "operator/admin/together.h"
#include "operator/admin/topic_admin.h"

namespace penstock::reconcile {

class KafkaTopicAdmin final : public TopicAdmin {
 public:
  KafkaTopicAdmin(aio::Reactor& reactor, aio::Transport& transport, base::Random& random,
                  std::vector<kafka::Endpoint> bootstrap);
  KafkaTopicAdmin(aio::Reactor& reactor, aio::Transport& transport, base::Random& random,
                  kafka::AdminClientOptions options);
  aio::Task<> stop();

  // These three are put together with what others ask meanwhile.
  aio::Task<base::Result<std::optional<TopicState>>> describe(std::string topic) override;
  aio::Task<base::Result<TopicState>> create(NewTopic topic) override;
  aio::Task<base::Result<>> alter_configs(std::string topic, ConfigChanges changes) override;

  aio::Task<base::Result<TopicStates>> describe_topics(std::vector<std::string> topics) override;
  aio::Task<base::Result<>> set_partitions(std::string topic, std::int32_t partitions) override;
  aio::Task<base::Result<>> remove(std::string topic_id) override;
  aio::Task<base::Result<ConfigKinds>> describe_kinds(std::int32_t broker) override;
  aio::Task<base::Result<Configs>> describe_defaults() override;
  aio::Task<base::Result<>> alter_defaults(ConfigChanges changes) override;
  aio::Task<base::Result<>> check_defaults(Configs configs) override;
  aio::Task<base::Result<ClusterLayout>> describe_layout() override;
  aio::Task<base::Result<Moves>> list_moves() override;
  aio::Task<base::Result<std::vector<VolumeState>>> describe_volumes(
      std::vector<std::int32_t> brokers, std::map<std::string, std::int32_t> topics) override;
  aio::Task<base::Result<>> unregister(std::int32_t broker) override;
  aio::Task<base::Result<QuorumState>> describe_quorum() override;
  aio::Task<base::Result<>> remove_voter(QuorumReplica voter) override;
  aio::Task<base::Result<>> move(std::vector<PartitionMove> moves) override;
  aio::Task<base::Result<>> cancel_moves(PartitionLists partitions) override;
  aio::Task<base::Result<>> elect_preferred_leaders(PartitionLists partitions) override;
  aio::Task<base::Result<LogDirs>> describe_log_dirs(std::int32_t broker,
                                                     std::optional<PartitionLists> partitions) override;
  aio::Task<view::ClusterTraffic> describe_traffic(std::vector<std::int32_t> brokers) override;
  aio::Task<base::Result<std::map<std::string, Configs>>> describe_topic_configs(
      std::vector<std::string> topics, std::vector<std::string> keys) override;
  aio::Task<base::Result<std::map<std::string, Configs>>> describe_effective_configs(
      std::vector<std::string> topics, std::vector<std::string> keys) override;
  aio::Task<base::Result<Configs>> describe_topic_defaults() override;
  aio::Task<base::Result<std::map<std::int32_t, Configs>>> describe_broker_configs(
      std::vector<std::int32_t> brokers, std::vector<std::string> keys) override;
  aio::Task<base::Result<>> alter_broker_configs(std::int32_t broker, ConfigChanges changes) override;
  aio::Task<base::Result<FeatureLevels>> describe_features() override;
  aio::Task<base::Result<>> update_features(FeatureLevels levels, bool is_downgrade) override;
  aio::Task<base::Result<>> unregister_controller(std::int32_t controller) override;
  aio::Task<base::Result<>> replay_records(std::string topic, RecordVisitor visit) override;
  aio::Task<base::Result<>> append_records(std::string topic, KeyedRecords records,
                                           std::int64_t wall_ms) override;
  aio::Task<base::Result<>> describe_mirrors(mirror::MirrorStates& into) override;
  kafka::AccessAdmin& access() override { return access_; }

 private:
  // A topic that has just been deleted is left out, unless it is the only one.
  aio::Task<base::Result<std::vector<view::Configs>>> describe_configs(view::ConfigQuery query);
  // Returns the configs that are set at `source`, or at any source if it is unset.
  aio::Task<base::Result<std::map<std::string, Configs>>> describe_topic_configs_at(
      std::optional<view::ConfigSource> source, std::vector<std::string> topics,
      std::vector<std::string> keys);
  using Described = base::Result<std::optional<TopicState>>;
  struct Alteration {
    std::int8_t resource_type = 0;
    std::string name;
    ConfigChanges changes;
    bool is_only_checked = false;  // The same for all of a request.
  };
  static constexpr std::int32_t kServerTimeoutMs = 2500;

  // One answer for each, in their order.
  aio::Task<std::vector<Described>> describe_each(std::vector<std::string> topics);
  aio::Task<std::vector<base::Result<TopicState>>> create_each(std::vector<NewTopic> topics);
  aio::Task<std::vector<base::Result<>>> alter_each(std::vector<Alteration> rows);
  aio::Task<base::Result<>> alter(Alteration row);

  kafka::AdminClient client_;
  Together<std::string, Described> described_;
  Together<NewTopic, base::Result<TopicState>> made_;
  Together<Alteration, base::Result<>> altered_;
  kafka::KafkaAccessAdmin access_{client_};
};

class NodeDialer;

class KafkaTopicAdmins final : public TopicAdmins {
 public:
  // Without `nodes` it speaks no TLS.
  KafkaTopicAdmins(aio::Reactor& reactor, aio::Transport& transport, base::Random& random,
                   NodeDialer* nodes = nullptr)
      : reactor_(reactor), transport_(transport), random_(random), nodes_(nodes) {}
  aio::Task<> stop();

  std::shared_ptr<TopicAdmin> of(const std::string& cluster_key, const std::string& endpoints) override;
  void forget(const std::string& cluster_key) override;

 private:
  struct Entry {
    std::string endpoints;
    std::shared_ptr<KafkaTopicAdmin> admin;
  };
  std::shared_ptr<KafkaTopicAdmin> make(const std::string& cluster_key, const std::string& endpoints);
  static aio::Task<> retire(std::shared_ptr<aio::Transport> its_transport,
                            std::unique_ptr<KafkaTopicAdmin> admin);

  aio::Reactor& reactor_;
  aio::Transport& transport_;
  base::Random& random_;
  NodeDialer* const nodes_;
  aio::Gate gate_;  // Before the clients, whose ends ask for it.
  std::map<std::string, Entry> entries_;
  std::vector<std::weak_ptr<KafkaTopicAdmin>> lent_;  // All that may still be held.
  std::shared_ptr<KafkaTopicAdmin> stopped_;          // What is lent after stop().
};

}  // namespace penstock::reconcile
