#include "broker/server/subsystems/shares.h"

#include <string>
#include <tuple>
#include <utility>

#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/coordinator/share/state_messages.h"
#include "broker/handlers/topics/auto_create.h"
#include "broker/metadata/controller_api.h"
#include "broker/metadata/group_config.h"
#include "broker/peers/cluster_client.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

namespace {

using ShareStateOperations = std::vector<coordinator::ShareStateOperation>;

// A request may take this much longer than the coordinator's own write timeout.
constexpr base::Duration kShareStateCallMargin = base::seconds(2);

template <typename Request>
aio::Task<ShareStateRouter::RemoteResults> call_share_coordinator(peers::BrokerLinks& links,
                                                                  aio::Reactor& here, kafka::NodeId node,
                                                                  ShareStateOperations operations,
                                                                  base::Duration timeout) {
  using Messages = coordinator::ShareStateMessages<Request>;
  const auto response = co_await links.call(here, node, Messages::request(operations), timeout);
  if (response) co_return Messages::results(operations, *response);
  log.debug("Failed to send {} to broker {}: {}", Request::kName, node.value(), response.error().what());
  co_return std::nullopt;
}

auto share_coordinator_call(coordinator::ShareStateOperation::Kind kind) {
  using Kind = coordinator::ShareStateOperation::Kind;
  switch (kind) {
    case Kind::kInitialize:
      return &call_share_coordinator<kafka::InitializeShareGroupStateRequest>;
    case Kind::kRead:
      return &call_share_coordinator<kafka::ReadShareGroupStateRequest>;
    case Kind::kWrite:
      return &call_share_coordinator<kafka::WriteShareGroupStateRequest>;
    case Kind::kDelete:
      return &call_share_coordinator<kafka::DeleteShareGroupStateRequest>;
    case Kind::kReadSummary:
      break;
  }
  return &call_share_coordinator<kafka::ReadShareGroupStateSummaryRequest>;
}

aio::Task<> create_share_topic(handlers::Services& services, aio::Reactor& here) {
  handlers::RequestContext context{.reactor = here, .services = services};
  std::ignore = co_await handlers::ensure_internal_topic(context, std::string(coordinator::kShareTopic));
}

using DeadLetterAppend = share::DeadLetterQueue::Append;
constexpr std::int32_t kDeadLetterTimeoutMs = 5'000;

aio::Task<kafka::ErrorCode> append_dead_letters_here(replication::ReplicaManager& replicas,
                                                     aio::Reactor& here, DeadLetterAppend append) {
  replication::ProduceBatch batch;
  batch.items.push_back({.key = append.key, .records = append.batch});
  batch.timeout = base::milliseconds(kDeadLetterTimeoutMs);
  const std::vector<replication::AppendOutcome> outcomes = co_await replicas.produce(here, std::move(batch));
  co_return outcomes.front().error;
}

aio::Task<kafka::ErrorCode> send_dead_letters(peers::BrokerLinks& links, aio::Reactor& here,
                                              DeadLetterAppend append) {
  const peers::TopicPartition partition{links.image()->topic(append.key.topic_id),
                                        append.key.partition.value()};
  if (partition.topic == nullptr) co_return kafka::ErrorCode::kUnknownTopicOrPartition;
  const peers::ClusterClient client(here, links, base::milliseconds(kDeadLetterTimeoutMs));
  const auto appended =
      co_await client.produce(partition, kafka::RecordsRef::shared(std::move(append.batch)));
  co_return appended ? static_cast<kafka::ErrorCode>(appended->error_code)
                     : kafka::ErrorCode::kNetworkException;
}

aio::Task<kafka::ErrorCode> create_dead_letter_topic(metadata::ControllerApi& controller, aio::Reactor& here,
                                                     std::string name) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kDeadLetterTimeoutMs;
  request.topics.push_back({.name = std::move(name),
                            .num_partitions = -1,
                            .replication_factor = -1,
                            .configs = {{.name = "errors.deadletterqueue.group.enable", .value = "true"},
                                        {.name = "message.timestamp.type", .value = "CreateTime"}}});
  const kafka::CreateTopicsResponse response = co_await controller.ask(here, std::move(request));
  co_return response.topics.empty() ? kafka::ErrorCode::kRequestTimedOut
                                    : static_cast<kafka::ErrorCode>(response.topics.front().error_code);
}

}  // namespace

void ShareSubsystem::open_coordinator() {
  coordinators_ = std::make_unique<coordinator::ShareCoordinators>(
      config_, node().environment->random(),
      [this](const base::Uuid& topic_id, std::int32_t index) -> std::optional<std::int32_t> {
        const auto topic = node().metadata->images().current()->topic(topic_id);
        const metadata::Partition* partition = topic ? topic->partition(kafka::PartitionId(index)) : nullptr;
        return partition == nullptr ? std::nullopt : std::optional(partition->leader_epoch);
      });
  state_links_ = replication_.make_links("share-state");
  const base::Duration timeout = base::milliseconds(config_.write_timeout_ms()) + kShareStateCallMargin;
  auto send = [this, timeout](aio::Reactor& here, kafka::NodeId broker, ShareStateOperations operations) {
    const auto call = share_coordinator_call(operations.front().kind);
    return call(*state_links_, here, broker, std::move(operations), timeout);
  };
  state_ = std::make_unique<ShareStateRouter>(ShareStateRouter::Parts{
      .reactors = state_links_->reactors(),
      .images = node().metadata->images(),
      .coordinators = *coordinators_,
      .self = node().id(),
      .call = std::move(send),
      .create_topic = [this](aio::Reactor& here) { return create_share_topic(node().services, here); }});
}

base::Result<> ShareSubsystem::open() {
  open_coordinator();
  handlers::Services& services = node().services;
  end_offset_links_ = replication_.make_links("end-offsets");
  dead_letter_links_ = replication_.make_links("dead-letters");
  auto append = [this](aio::Reactor& here, DeadLetterAppend batch) {
    return batch.leader == node().id()
               ? append_dead_letters_here(*node().services.replicas, here, std::move(batch))
               : send_dead_letters(*dead_letter_links_, here, std::move(batch));
  };
  auto create_topic = [this](aio::Reactor& here, std::string name) {
    return create_dead_letter_topic(node().metadata->controller(), here, std::move(name));
  };
  partitions_ = std::make_unique<share::ShareManager>(
      *services.replicas, *state_,
      share::DeadLetterQueue::Parts{*services.images, *services.group_protocols, *services.config,
                                    std::move(append), std::move(create_topic)},
      static_cast<std::size_t>(services.group_protocols->share_max_share_sessions()));
  services.share_coordinators = coordinators_.get();
  services.share_state = state_.get();
  services.shares = partitions_.get();
  services.end_offset_links = end_offset_links_.get();
  return {};
}

aio::Task<> ShareSubsystem::stop_partitions() {
  co_await dead_letter_links_->stop(node().control());
  co_await partitions_->stop(node().control());
}

aio::Task<> ShareSubsystem::stop_coordinator() {
  co_await coordinators_->stop(node().control());
  co_await state_links_->stop(node().control());
  co_await end_offset_links_->stop(node().control());
  co_await state_->stop(node().control());
}

}  // namespace penstock::server
