// Request and response memory under overload, in simulated time on two reactors.
#include <algorithm>
#include <deque>
#include <list>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "base/aio/completion.h"
#include "base/aio/sim_scheduler.h"
#include "broker/net/connection.h"
#include "tests/unit/broker/net/paced_client.h"

namespace penstock::net::memory_test {
namespace {

using base::seconds;
using kafka::ApiKey;

constexpr std::size_t kMiB = 1 << 20;
constexpr std::size_t kBudget = 64 * kMiB;
constexpr base::milliseconds kTick{100};
constexpr base::Duration kRequestTimeout = seconds(30);
constexpr Workload kSlowBatches{.request_bytes = 950'000, .bytes_per_second = 250'000};
constexpr Workload kSlowHugeRecords{.request_bytes = 20'000'000, .bytes_per_second = 2'000'000};
constexpr Workload kFastBatches{.request_bytes = 950'000};

class Responder final : public RequestSink {
 public:
  bool is_pipelined(base::ByteSpan) const override { return false; }
  bool is_of_node(base::ByteSpan frame) const override { return frame[3] == 1; }
  base::Result<std::size_t> memory_to_reserve(base::ByteSpan) const override { return reserved_bytes; }
  aio::Task<Response> handle(Session&, aio::Reactor&, aio::CancelToken, Frame frame) override {
    static const base::Bytes content(10 * kMiB);
    if (is_disk_hung) co_await hung.emplace_back().wait();
    Response response;
    response.parts.emplace_back().borrowed =
        base::ByteSpan(content).first(base::load_be<std::uint32_t>(frame.bytes.data() + 4));
    co_return response;
  }
  base::Result<std::size_t> reserved_bytes = 0;
  bool is_disk_hung = false;
  std::deque<aio::Completion<bool>> hung;
};

// Clients with the same workload. After a timeout or a disconnect, each retries on a new connection.
struct Clients {
  struct Client {
    PacedChannel* channel = nullptr;
    std::shared_ptr<Connection> connection;
    base::MonoTime first_sent_at{};
    base::MonoTime sent_at{};
    std::size_t completed = 0;
  };
  std::size_t completed_min() const { return std::ranges::min(each, {}, &Client::completed).completed; }

  Workload workload;
  std::vector<Client> each;
  std::size_t completed = 0;
  std::size_t retries = 0;
  base::Duration longest_wait{};
};

class MemoryTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  explicit MemoryTest(std::size_t request_bytes = kBudget)
      : memory_(std::make_shared<ListenerMemory>(request_bytes, kBudget)) {}
  ~MemoryTest() override {
    for (const auto& client : open_) client.connection->close();
    open_.clear();
    groups_.clear();
    scheduler_.run_for(seconds(1));
    EXPECT_EQ(memory_->requests.used() + memory_->responses.used(), 0U);
    EXPECT_EQ(memory_->waiting(), 0U);
  }

  Clients& start(std::size_t count, const Workload& workload) {
    Clients& clients = groups_.emplace_back(workload, std::vector<Clients::Client>(count));
    for (auto& client : clients.each) {
      connect(client, workload);
      client.first_sent_at = now();
    }
    return clients;
  }
  static void stop(Clients& clients) {
    for (const auto& client : std::exchange(clients.each, {})) client.connection->close();
  }
  void run(base::Duration time) {
    for (const base::MonoTime end = now() + time; now() < end;) {
      for (const auto& client : open_) client.channel->advance(kTick);
      scheduler_.run_for(kTick);
      request_peak_ = std::max(request_peak_, memory_->requests.used());
      response_peak_ = std::max(response_peak_, memory_->responses.used());
      for (Clients& clients : groups_)
        for (auto& client : clients.each) step(clients, client);
      std::erase_if(open_, [](const auto& client) { return client.channel->is_closed(); });
    }
  }
  std::size_t count_in_the_way() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(open_, [](const auto& client) { return client.connection->is_in_the_way(); }));
  }

  // Runs the parameter times as many slow producers as fit, beside healthy ones.
  void check_overload(const Workload& workload) {
    const Clients& small = start(1, {});
    const Clients& large = start(1, kFastBatches);
    run(seconds(1));
    const std::size_t capacity = memory_->requests.budget().bytes_max() / workload.request_bytes;
    const auto delay_before = base::counted_delay(base::Limit::kRequestMemory);
    Clients& slow = start(GetParam() * capacity, workload);
    run(seconds(65));
    const Clients& late = start(1, {.request_bytes = 20'000});
    slow.completed = 0;
    run(seconds(60));
    EXPECT_GE(slow.completed * workload.request_bytes, capacity * workload.bytes_per_second * 60 * 8 / 10);
    if (GetParam() == 2) EXPECT_EQ(slow.retries, 0U);
    for (const Clients* healthy : {&small, &large, &late}) EXPECT_LT(healthy->longest_wait, seconds(1));
    EXPECT_LE(request_peak_, kBudget);
    EXPECT_LE(open_.size(), 3 * slow.each.size()) << "Abandoned connections must not pile up.";
    EXPECT_GT(base::counted_delay(base::Limit::kRequestMemory), delay_before + seconds(120));
    stop(slow);
    run(RequestMemory::kWaitMax);
    EXPECT_EQ(memory_->waiting(), 0U);
  }

  aio::SimScheduler scheduler_{1};
  std::array<aio::SimReactor, 2> reactors_{aio::SimReactor(scheduler_), aio::SimReactor(scheduler_)};
  std::shared_ptr<ListenerMemory> memory_;
  Responder sink_;
  std::size_t request_peak_ = 0;
  std::size_t response_peak_ = 0;

 private:
  base::MonoTime now() const { return reactors_[0].now(); }

  void connect(Clients::Client& client, const Workload& workload) {
    auto channel = std::make_unique<PacedChannel>(workload);
    client.channel = channel.get();
    const std::size_t lane = ++last_id_ % 2;
    client.connection = std::make_shared<Connection>(Session{last_id_, "client", "PLAINTEXT"},
                                                     std::move(channel), reactors_[lane], sink_,
                                                     ConnectionLimits{.memory = gates_[lane]}, nullptr);
    client.connection->start();
    client.channel->begin_request();
    client.sent_at = now();
    open_.push_back(client);
  }

  void step(Clients& clients, Clients::Client& client) {
    clients.longest_wait = std::max(clients.longest_wait, now() - client.first_sent_at);
    if (client.channel->has_response()) {
      ++client.completed;
      ++clients.completed;
      client.first_sent_at = client.sent_at = now();
      client.channel->begin_request();
    } else if (client.channel->is_closed() || now() - client.sent_at > kRequestTimeout) {
      ++clients.retries;
      client.channel->leave();
      connect(client, clients.workload);
    }
  }

  std::array<std::shared_ptr<MemoryGate>, 2> gates_{std::make_shared<MemoryGate>(reactors_[0], memory_),
                                                    std::make_shared<MemoryGate>(reactors_[1], memory_)};
  std::list<Clients> groups_;
  std::vector<Clients::Client> open_;
  std::uint64_t last_id_ = 0;
};

using MemoryOverload = MemoryTest;
INSTANTIATE_TEST_SUITE_P(TimesCapacity, MemoryOverload, ::testing::Values(2, 10),
                         ::testing::PrintToStringParamName());

TEST_P(MemoryOverload, SlowProducersOfBatchesKeepTheirThroughputAndDelayNoOthers) {
  check_overload(kSlowBatches);
}

TEST_P(MemoryOverload, SlowProducersOfHugeRecordsKeepTheirThroughputAndDelayNoOthers) {
  check_overload(kSlowHugeRecords);
}

TEST_P(MemoryOverload, FastProducersTakeTurns) {
  const Clients& producers = start(GetParam() * 3, {.request_bytes = 20'000'000});
  const Clients& small = start(1, {});
  run(seconds(20));
  EXPECT_GE(producers.completed_min(), producers.completed / producers.each.size() / 2);
  EXPECT_GT(producers.completed_min(), 0U);
  EXPECT_EQ(small.longest_wait, kTick);
  EXPECT_LE(request_peak_, kBudget);
}

TEST_P(MemoryOverload, SlowConsumersTakeTurnsAndDelayNoProducerOrFollower) {
  const Clients& producer = start(1, kFastBatches);
  const Clients& follower = start(1, {.api = ApiKey::kFetch, .response_bytes = kMiB, .is_node = true});
  const Clients& metadata = start(1, {.api = ApiKey::kMetadata, .response_bytes = 100'000});
  Clients& slow =
      start(GetParam() * 64, {.api = ApiKey::kFetch, .response_bytes = kMiB, .bytes_per_second = kMiB});
  run(seconds(40));
  EXPECT_GE(slow.completed, 64U * 40 * 8 / 10);
  EXPECT_GE(slow.completed_min(), slow.completed / slow.each.size() / 2);
  for (const Clients* healthy : {&producer, &follower, &metadata})
    EXPECT_LE(healthy->longest_wait, 2 * kTick);
  EXPECT_LE(response_peak_, kBudget + 3 * kMiB);
  stop(slow);
  run(kTick);
  EXPECT_EQ(memory_->waiting(), 0U);
}

TEST_P(MemoryOverload, RequestsThatStallAreBoundedAndDelayNoOthers) {
  const Clients& large = start(1, kFastBatches);
  run(seconds(1));
  const Clients& stalled = start(GetParam() * 64, {.request_bytes = kMiB, .stalls_after_bytes = 200'000});
  run(seconds(1));
  const Clients& small = start(50, {});
  EXPECT_EQ(count_in_the_way(), 0U);
  run(Connection::kStalledMax);
  EXPECT_GT(memory_->waiting(), 0U);
  EXPECT_EQ(count_in_the_way(), stalled.each.size() - memory_->waiting()) << "Waiting is not stalling.";
  EXPECT_EQ(small.longest_wait, kTick);
  EXPECT_LE(large.longest_wait, 2 * kTick);
  EXPECT_LE(request_peak_, kBudget);
}

TEST_P(MemoryOverload, ProducersResumeAfterTheDiskHasHung) {
  const Clients& producers = start(GetParam() * 64, kFastBatches);
  sink_.is_disk_hung = true;
  run(seconds(20));
  sink_.is_disk_hung = false;
  for (const auto& request : sink_.hung) request.set(true);
  run(seconds(2));
  EXPECT_GT(producers.completed_min(), 0U);
  EXPECT_EQ(producers.retries, 0U);
  EXPECT_LE(request_peak_, kBudget);
}

struct MemoryOfOneGibibyte : MemoryTest {
  MemoryOfOneGibibyte() : MemoryTest(256 * kMiB) {}
};

TEST_F(MemoryOfOneGibibyte, TwelveSlowProducersOfHugeRecordsNeverWait) {
  const Clients& slow = start(12, kSlowHugeRecords);
  run(seconds(51));
  EXPECT_EQ(slow.completed, 60U);
}

TEST_F(MemoryTest, ARequestAsLargeAsTheMemoryIsNotStarvedBySmallerOnes) {
  const Clients& batches = start(128, kSlowBatches);
  run(seconds(5));
  const Clients& huge = start(1, {.request_bytes = kBudget});
  run(seconds(40));
  EXPECT_GT(huge.completed, 0U);
  EXPECT_GT(batches.completed_min(), 0U);
  EXPECT_LE(request_peak_, kBudget + kBudget / 16);
}

TEST_F(MemoryTest, ARequestThatCannotFitBesideAStalledOneLetsOthersPass) {
  start(1, {.request_bytes = 20 * kMiB, .stalls_after_bytes = kMiB});
  run(seconds(1));
  start(1, {.request_bytes = 50 * kMiB});
  run(seconds(1));
  const Clients& other = start(1, {.request_bytes = 10 * kMiB});
  run(RequestMemory::kOverdueAfter + seconds(1));
  EXPECT_GT(other.completed, 0U);
}

TEST_F(MemoryTest, APausedConsumerIsNotClosedForTheSakeOfProducers) {
  start(1, {.api = ApiKey::kFetch, .response_bytes = kMiB, .reads_responses = false});
  start(6, kSlowHugeRecords);
  run(Connection::kStalledMax + seconds(5));
  EXPECT_GT(memory_->waiting(), 0U);
  EXPECT_EQ(count_in_the_way(), 0U);
}

TEST_F(MemoryTest, RetriesThatWaitForResponseMemoryDoNotPileUp) {
  const base::MemoryCharge held(&memory_->responses, kBudget, std::to_underlying(ApiKey::kFetch));
  const Clients& consumer = start(1, {.api = ApiKey::kFetch});
  run(seconds(200));
  EXPECT_EQ(consumer.retries, 6U);
  EXPECT_EQ(memory_->waiting(), 2U);
}

TEST_F(MemoryTest, FastProducersDoNotStarveASlowOne) {
  Clients& slow = start(1, kSlowHugeRecords);
  run(seconds(1));
  start(30, {.request_bytes = 20'000'000});
  run(seconds(45));
  EXPECT_GE(slow.completed, 2U);
  EXPECT_EQ(slow.retries, 0U);
}

TEST_F(MemoryTest, ResponsesThatAreNeverReadAreBoundedAndTheirClientsAreKnown) {
  start(20, {.api = ApiKey::kMetadata, .response_bytes = 10 * kMiB, .reads_responses = false});
  run(Connection::kStalledMax + seconds(1));
  EXPECT_LE(response_peak_, kBudget + 10 * kMiB);
  EXPECT_EQ(count_in_the_way(), 7U);
  EXPECT_EQ(memory_->waiting(), 13U);
}

TEST_F(MemoryTest, RequestsReserveTheirExpansionAndOnlyOneExceedsTheLimit) {
  sink_.reserved_bytes = 40 * kMiB;
  sink_.is_disk_hung = true;
  const Clients& wide = start(5, {.api = ApiKey::kMetadata});
  const Clients& other_api = start(5, {.api = ApiKey::kListOffsets});
  run(seconds(1));
  EXPECT_EQ(sink_.hung.size(), 2U);
  sink_.is_disk_hung = false;
  for (const auto& request : std::exchange(sink_.hung, {})) request.set(true);
  run(seconds(1));
  EXPECT_GT(std::min(wide.completed_min(), other_api.completed_min()), 0U);
  EXPECT_LE(response_peak_, 80 * kMiB);
}

TEST_F(MemoryTest, AWideReplicaFetchPassesTheProduceRequestsThatWaitForIt) {
  const base::MemoryCharge produced(&memory_->responses, kBudget, std::to_underlying(ApiKey::kProduce));
  sink_.reserved_bytes = 100 * kMiB;
  const Clients& consumer = start(1, {.api = ApiKey::kFetch, .request_bytes = 3 * kMiB});
  const Clients& follower = start(1, {.api = ApiKey::kFetch, .request_bytes = 3 * kMiB, .is_node = true});
  run(seconds(1));
  EXPECT_GT(follower.completed, 0U);
  EXPECT_EQ(consumer.completed, 0U);
}

TEST_F(MemoryTest, AVerificationPassesTheProduceRequestsThatWaitForIt) {
  const base::MemoryCharge produced(&memory_->responses, kBudget, std::to_underlying(ApiKey::kProduce));
  sink_.reserved_bytes = 8 * kMiB;
  const Clients& broker = start(1, {.api = ApiKey::kAddPartitionsToTxn, .is_node = true});
  run(kTick);
  EXPECT_EQ(broker.completed, 1U);
}

TEST_F(MemoryTest, ARequestThatIsTooLargeIsRefusedWithoutWaiting) {
  const base::MemoryCharge held(&memory_->responses, kBudget, std::to_underlying(ApiKey::kFetch));
  sink_.reserved_bytes = base::fail(base::Errc::kLimitExceeded, "too many entries");
  const Clients& consumer = start(1, {.api = ApiKey::kFetch});
  run(kTick);
  EXPECT_EQ(consumer.retries, 1U);
  EXPECT_EQ(consumer.completed, 0U);
}

TEST_F(MemoryTest, MembersThatWaitForARebalanceDoNotKeepTheOthersFromJoining) {
  const base::MemoryCharge joined(&memory_->responses, kBudget, std::to_underlying(ApiKey::kJoinGroup));
  const Clients& members = start(2, {.api = ApiKey::kJoinGroup});
  run(kTick);
  EXPECT_EQ(members.completed, 2U);
}

}  // namespace
}  // namespace penstock::net::memory_test
