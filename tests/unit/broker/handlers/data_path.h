// Partitions behind their handlers: the data path of a broker, on a simulated disk and two reactors.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/aio/sleep.h"
#include "broker/handlers/handler_table.h"
#include "broker/handlers/records/fetch_session.h"
#include "broker/handlers/services.h"
#include "broker/handlers/transactions/producer_ids.h"
#include "broker/metadata/image_builder.h"
#include "broker/metadata/image_source.h"
#include "broker/replication/transaction_verifier.h"
#include "broker/security/authorizer.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"
#include "tests/unit/broker/replication/fixture.h"

namespace penstock::handlers {

using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::FetchResponse;
using kafka::ProduceRequest;
using kafka::ProduceResponse;
using namespace replication::testing;

struct BlockSource final : ProducerIdSource {
  aio::Task<ProducerIdBlock> allocate(aio::Reactor& home) override {
    co_await aio::yield(home);
    ++blocks;
    if (error != ErrorCode::kNone) co_return ProducerIdBlock{.error = error};
    co_return ProducerIdBlock{.first = 1000 * blocks, .length = 2};
  }
  ErrorCode error = ErrorCode::kNone;
  int blocks = 0;
};

// Agrees to every partition.
struct AgreeingCoordinator final : replication::TransactionVerifier {
  aio::Task<std::vector<ErrorCode>> verify(aio::Reactor& here, replication::Verification what) override {
    co_await aio::yield(here);
    ++asked;
    co_return std::vector<ErrorCode>(what.partitions.size());
  }
  int asked = 0;
};

class DataPathTest : public ::testing::Test {
 protected:
  DataPathTest()
      : connection_(scheduler_),
        owner_(scheduler_),
        sessions_({&connection_}, 100, 1),
        ids_(owner_, source_) {
    EXPECT_TRUE(
        storage::write_meta_properties(disk_, kDataDirectory,
                                       {.cluster_id = "test",
                                        .node_id = kSelf,
                                        .directory_id = {.most_significant = 3, .least_significant = 4}},
                                       kWallMs));
    logs_ = std::move(*storage::LogDirectory::open(disk_, kDataDirectory));
    manager_ = std::make_unique<replication::ReplicaManager>(kSelf, config_,
                                                             std::vector<aio::Reactor*>{&owner_}, *logs_);
    manager_->set_transaction_verifier(&coordinator_);
    EXPECT_TRUE(run(manager_->start(connection_)));
    replication::LocalChanges changes;
    changes.hosted.push_back({replica_of({1}, {1}, 3), {}});
    run(finish(manager_->apply(connection_, std::move(changes))));
    publish_image();
    services_.node_id = kSelf.value();
    services_.images = &images_;
    services_.replicas = manager_.get();
    services_.fetch_sessions = &sessions_;
    services_.producer_ids = &ids_;
    services_.authorizer = &authorizer_;
  }
  ~DataPathTest() override { EXPECT_TRUE(run(manager_->stop(connection_, kafka::BrokerEpoch(1)))); }

  // Partition 0 is led here, partition 1 by another broker.
  void publish_image() {
    metadata::ImageBuilder builder;
    EXPECT_TRUE(builder.replay(kafka::TopicRecord{.name = "orders", .topic_id = key_of(0).topic_id}));
    for (const std::int32_t index : {0, 1}) {
      kafka::PartitionRecord record;
      record.partition_id = index;
      record.topic_id = key_of(0).topic_id;
      record.replicas = record.isr = {index + 1};
      record.leader = index + 1;
      record.leader_epoch = 3;
      EXPECT_TRUE(builder.replay(record));
    }
    images_.publish(builder.publish());
  }

  template <typename T>
  T run(aio::Task<T> task, base::Duration time = base::seconds(2)) {
    Running<T> running(connection_, std::move(task));
    scheduler_.run_for(time);
    EXPECT_TRUE(running.is_done());
    return std::move(running.value());
  }

  Reply call(kafka::ApiKey key, std::int16_t version, base::ByteSpan body) {
    RequestContext context{.api_key = key,
                           .api_version = version,
                           .reactor = connection_,
                           .services = services_,
                           .software = software_,
                           .refresh_prompted_at = &prompted_at_};
    return run(find_handler(static_cast<std::int16_t>(key))->handle(context, body));
  }
  template <typename Request>
  Reply send(const Request& request, std::int16_t version) {
    base::ByteWriter writer;
    const auto encoded = kafka::encode(request, version, writer);
    EXPECT_TRUE(encoded) << encoded.error().what();
    body_ = writer.take();
    return call(Request::kApiKey, version, body_);
  }
  // The answer, its records put back in place.
  template <typename Request>
  typename Request::Response ask(const Request& request, std::int16_t version) {
    const Reply reply = send(request, version);
    EXPECT_FALSE(reply.must_close) << Request::kName << " v" << version;
    answer_.clear();
    std::size_t at = 0;
    for (const kafka::RecordsPiece& piece : reply.pieces) {
      answer_.insert(answer_.end(), reply.bytes.begin() + static_cast<std::ptrdiff_t>(at),
                     reply.bytes.begin() + static_cast<std::ptrdiff_t>(piece.position));
      EXPECT_FALSE(piece.records.is_file()) << "so few bytes come from memory";
      answer_.insert(answer_.end(), piece.records.bytes.begin(), piece.records.bytes.end());
      at = piece.position;
    }
    answer_.insert(answer_.end(), reply.bytes.begin() + static_cast<std::ptrdiff_t>(at), reply.bytes.end());
    base::ByteReader reader(answer_);
    auto response = kafka::decode<typename Request::Response>(reader, version);
    EXPECT_TRUE(response) << Request::kName << " v" << version;
    EXPECT_EQ(reader.remaining(), 0U);
    return response ? *response : typename Request::Response();
  }

  // A request of a connection, which lets go of the bytes when the handler does.
  template <typename Request>
  std::unique_ptr<Running<Reply>> begin(RequestContext& context, const Request& request) {
    base::ByteWriter writer;
    EXPECT_TRUE(kafka::encode(request, context.api_version, writer));
    const auto frame = std::make_shared<base::Bytes>(writer.take());
    context.frame = frame;
    const Handler* handler = find_handler(static_cast<std::int16_t>(Request::kApiKey));
    return std::make_unique<Running<Reply>>(connection_, handler->handle(context, *frame));
  }
  template <typename Request>
  bool keeps_buffer_while_it_waits(const Request& request, std::int16_t version) {
    RequestContext context{
        .api_key = Request::kApiKey, .api_version = version, .reactor = connection_, .services = services_};
    const auto running = begin(context, request);
    const std::weak_ptr<const void> frame = context.frame;
    scheduler_.run_for(base::milliseconds(100));
    EXPECT_FALSE(running->is_done());
    const bool is_kept = !frame.expired();
    scheduler_.run_for(base::seconds(1));
    EXPECT_TRUE(running->is_done());
    return is_kept;
  }
  // How long the answer takes, to 10 ms.
  template <typename Request>
  base::Duration time_of(const Request& request, std::int16_t version) {
    RequestContext context{
        .api_key = Request::kApiKey, .api_version = version, .reactor = connection_, .services = services_};
    const auto running = begin(context, request);
    base::Duration time{};
    for (; !running->is_done() && time < base::seconds(2); time += base::milliseconds(10)) {
      scheduler_.run_for(base::milliseconds(10));
    }
    return time - time % base::milliseconds(20);
  }

  ProduceRequest produce_of(std::int16_t version, std::int32_t partition = 0, std::int16_t acks = -1) {
    ProduceRequest request;
    request.acks = acks;
    request.timeout_ms = 500;
    ProduceRequest::TopicProduceData topic;
    if (version < 13) topic.name = "orders";
    if (version >= 13) topic.topic_id = key_of(0).topic_id;
    topic.partition_data.push_back({.index = partition, .records = kafka::RecordsRef::shared(batch_of(2))});
    request.topic_data.push_back(topic);
    return request;
  }
  FetchRequest fetch_of(std::int16_t version, std::int64_t offset, std::int32_t partition = 0) {
    FetchRequest request;
    request.max_wait_ms = 10;
    request.min_bytes = 1;
    if (version >= 7) request.session_epoch = 0;
    FetchRequest::FetchTopic topic;
    if (version < 13) topic.topic = "orders";
    if (version >= 13) topic.topic_id = key_of(0).topic_id;
    topic.partitions.push_back(
        {.partition = partition, .fetch_offset = offset, .partition_max_bytes = 1 << 20});
    request.topics.push_back(topic);
    return request;
  }

  penstock::testing::SimDisk disk_;
  replication::ReplicationConfig config_;
  aio::SimScheduler scheduler_{11};
  aio::SimReactor connection_;
  aio::SimReactor owner_;
  std::unique_ptr<storage::LogDirectory> logs_;
  std::unique_ptr<replication::ReplicaManager> manager_;
  metadata::ImageSource images_;
  FetchSessions sessions_;
  AgreeingCoordinator coordinator_;
  BlockSource source_;
  ProducerIds ids_;
  security::AllowAll authorizer_;
  Services services_;
  kafka::ClientSoftware software_ = kafka::ClientSoftware::kOther;
  base::MonoTime prompted_at_ = base::MonoTime::min();
  base::Bytes body_;
  base::Bytes answer_;
};

}  // namespace penstock::handlers
