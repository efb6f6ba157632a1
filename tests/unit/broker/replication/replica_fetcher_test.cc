#include "broker/replication/replica_fetcher.h"

#include <gtest/gtest.h>

#include "base/aio/sleep.h"
#include "fixture.h"
#include "kafka/record_batch.h"

namespace penstock::replication::replica_fetcher_test {
namespace {

using namespace testing;

// It fills each response after 100 ms, or times out if the response is larger than `deliverable_bytes`.
class DistantLeader final : public FetchChannel, public aio::Transport {
 public:
  explicit DistantLeader(aio::Reactor& reactor) : reactor_(reactor) {}

  aio::Task<base::Result<kafka::FetchResponse>> fetch(kafka::Endpoint, kafka::FetchRequest request) override {
    requested_bytes = request.max_bytes;
    const bool is_late = requested_bytes > deliverable_bytes;
    std::ignore = co_await aio::sleep_for(reactor_, base::milliseconds(is_late ? 30'000 : 100));
    if (is_late) co_return base::fail(base::Errc::kTimedOut, "the fetch timed out");
    kafka::RecordBatchBuilder builder({});
    builder.append(kWallMs, std::nullopt,
                   base::as_bytes(std::string(static_cast<std::size_t>(requested_bytes), 'x')));
    base::Bytes batch = *builder.build();
    kafka::set_base_offset(batch, kafka::Offset(responses++));
    kafka::set_leader_epoch(batch, kafka::LeaderEpoch(3));
    kafka::FetchResponse response;
    response.responses.emplace_back().topic_id = key_of(0).topic_id;
    auto& partition = response.responses[0].partitions.emplace_back();
    partition.high_watermark = 1000;
    partition.log_start_offset = 0;
    partition.records = kafka::RecordsRef::shared(std::move(batch));
    co_return response;
  }
  aio::Task<base::Result<kafka::ListOffsetsResponse>> list_offsets(kafka::Endpoint,
                                                                   kafka::ListOffsetsRequest) override {
    co_return base::fail(base::Errc::kUnsupported, "this leader serves only fetches");
  }
  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string, std::uint16_t,
                                                                base::MonoTime) override {
    co_return base::fail(base::Errc::kUnsupported, "this leader serves only fetches");
  }
  void interrupt() override {}
  void reconnect() override {}
  void close() override {}
  base::MonoTime heard_at() const override { return reactor_.now(); }

  std::int32_t deliverable_bytes = INT32_MAX;
  std::int32_t requested_bytes = 0;
  int responses = 0;

 private:
  aio::Reactor& reactor_;
};

TEST(ReplicaFetcher, ACopyContinuesOnALinkThatHasBecomeTooSlowForItsResponses) {
  penstock::testing::SimDisk disk;
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  PartitionSet set(reactor);
  auto peers = std::make_shared<Peers>(*peers_of({1, 2}));
  peers->brokers.at(kafka::NodeId(2)).host = "leader";
  set.set_peers(peers);
  auto log = storage::Log::open(
      {.disk = &disk, .directory = kDataDirectory + "/orders-0", .config = {}, .is_clean = true});
  set.add(
      std::make_unique<Partition>(key_of(0), "orders-0", kSelf, std::move(log.value()), PartitionConfig{}));
  set.find(key_of(0))->follow(replica_of({1, 2}, {2}, 3, 0, 2));
  auto channel = std::make_unique<DistantLeader>(reactor);
  DistantLeader& leader = *channel;
  aio::Gate gate;
  const auto fetcher = std::make_shared<ReplicaFetcher>(
      ReplicaFetcher::Parts{
          set, leader, gate, kafka::NodeId(2), {.self = kSelf, .fetch_class = FetchClass::kBulk}, {}, {}, {}},
      std::move(channel));
  fetcher->add(key_of(0), "orders", kafka::LeaderEpoch(3));
  reactor.post([&] { fetcher->start(); });
  const auto run_until = [&](const auto& condition) {
    for (int i = 0; i < 2000 && !condition(); ++i) scheduler.run_for(base::milliseconds(100));
    return condition();
  };

  EXPECT_TRUE(run_until([&] { return leader.requested_bytes >= 4 << 20; }));
  leader.deliverable_bytes = 1 << 20;
  const kafka::Offset goal(leader.responses + 2);
  EXPECT_TRUE(run_until([&] { return set.find(key_of(0))->log_end_offset() >= goal; }));

  fetcher->stop();
  Running<bool> closing(reactor, finish(gate.close()));
  Running<bool> stopping(reactor, finish(set.stop()));
  scheduler.run_for(base::seconds(60));
  EXPECT_TRUE(closing.is_done() && stopping.is_done());
}

}  // namespace
}  // namespace penstock::replication::replica_fetcher_test
