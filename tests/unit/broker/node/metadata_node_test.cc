// A whole metadata node over a simulated disk: what it answered is there after a power loss.
#include "broker/node/metadata_node.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "broker/metadata/batch_replay.h"
#include "broker/metadata/features.h"
#include "broker/node/broker_lifecycle.h"
#include "broker/raft/snapshot.h"
#include "tests/support/cold_disk.h"
#include "tests/support/keep.h"
#include "tests/support/sim_disk.h"

namespace penstock::metadata::metadata_node_test {
namespace {

constexpr base::Uuid kDirectory{7, 1};
const std::string kRoot = "/data";

// `records` are what Kafka 4.4 adds.
void format(base::Disk& disk, const Records& records = {}) {
  raft::Voter self;
  self.key = {kafka::NodeId(1), kDirectory};
  self.endpoints = {{"CONTROLLER", "localhost", 9093}};
  raft::SnapshotBuilder builder({.voters = raft::VoterSet{self}});
  const auto encoded = encode_records(records);
  ASSERT_TRUE(encoded && builder.add_batch(*encoded));
  const auto content = builder.finish();
  ASSERT_TRUE(content.has_value());
  const std::string log = kRoot + "/__cluster_metadata-0";
  ASSERT_TRUE(disk.create_directories(log).has_value());
  ASSERT_TRUE(
      base::write_file_atomically(disk, log + "/" + raft::snapshot_file_name({}), *content).has_value());
}

// As Kafka formats a directory: the features of the first controller's first records.
void finalize_at_first(base::Disk& disk, const std::string& feature) {
  Records records;
  for (const auto& name : {std::string(kMetadataVersion), feature}) {
    kafka::FeatureLevelRecord record;
    record.name = name;
    record.feature_level = name == feature ? std::int16_t{1} : supported_features().back().max_version;
    records.emplace_back(std::move(record));
  }
  raft::SnapshotBuilder builder({});
  const auto encoded = encode_records(records);
  ASSERT_TRUE(encoded && builder.add_batch(*encoded));
  const auto content = builder.finish();
  ASSERT_TRUE(content && base::write_file_atomically(disk, kRoot + "/bootstrap.checkpoint", *content));
}

aio::Task<> store_created(MetadataNode& node, aio::Reactor& home, kafka::CreateTopicsRequest request,
                          std::vector<std::string>& acked) {
  const auto response = co_await node.ask(home, std::move(request));
  for (const auto& topic : response.topics) {
    if (topic.error_code == 0) acked.push_back(topic.name);
  }
}

aio::Task<> stop_all(BrokerLifecycle& lifecycle, MetadataNode& node, bool& is_stopped) {
  co_await lifecycle.stop();
  co_await node.stop();
  is_stopped = true;
}

// One life of the process.
struct Life {
  Life(aio::SimScheduler& scheduler, base::Disk& disk, base::Random& random,
       const base::Properties& properties = {}, aio::Reactor* raft_reactor = nullptr)
      : reactor(scheduler) {
    EXPECT_TRUE(config.load(properties).has_value());
    const base::Uuid incarnation_id = base::Uuid::random(random);
    MetadataNodeOptions options;
    options.reactor = &reactor;
    options.raft_reactor = raft_reactor;
    options.disk = &disk;
    options.random = &random;
    options.config = &config;
    options.node = kafka::NodeId(1);
    options.broker_incarnation_id = incarnation_id;
    options.log_directory = kRoot;
    options.cluster_id = "cluster";
    options.directory_id = kDirectory;
    auto opened = MetadataNode::open(std::move(options));
    if (!opened) {
      error = opened.error().what();
      return;
    }
    node = std::move(*opened);
    LifecycleOptions life;
    life.node = kafka::NodeId(1);
    life.cluster_id = "cluster";
    life.incarnation_id = incarnation_id;
    life.features = supported_features();
    life.directories = {kDirectory};
    life.applied_offset = [this] { return node->images().current()->last_offset(); };
    lifecycle = std::make_unique<BrokerLifecycle>(reactor, *node, std::move(life));
    lifecycle->set_ready();
    reactor.post([this] {
      node->start();
      lifecycle->start();
    });
  }
  void create(const std::string& name, std::vector<std::string>& acked) {
    kafka::CreateTopicsRequest request;
    kafka::CreateTopicsRequest::CreatableTopic topic;
    topic.name = name;
    topic.num_partitions = 2;
    topic.replication_factor = 1;
    request.topics.push_back(topic);
    aio::start_detached(store_created(*node, reactor, std::move(request), acked));
  }
  void stop(aio::SimScheduler& scheduler) {
    bool is_stopped = false;
    reactor.post([&] { aio::start_detached(stop_all(*lifecycle, *node, is_stopped)); });
    for (int i = 0; i < 100 && !is_stopped; ++i) scheduler.run_for(base::milliseconds(50));
    ASSERT_TRUE(is_stopped);
  }

  aio::SimReactor reactor;
  MetadataConfig config;
  std::string error;
  std::unique_ptr<MetadataNode> node;
  std::unique_ptr<BrokerLifecycle> lifecycle;
};

TEST(MetadataNode, TheQuorumWaitsForNoOtherWorkThatBlocks) {
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  format(disk);
  aio::SimReactor quorum(scheduler);
  Life life(scheduler, disk, random, {}, &quorum);
  ASSERT_EQ(life.error, "");
  life.reactor.set_blocking_max(std::chrono::hours(1));
  scheduler.run_for(base::seconds(1));
  EXPECT_FALSE(life.lifecycle->is_fenced());
  life.stop(scheduler);
}

TEST(MetadataNode, ComesIntoServiceAndKeepsItsTopicsOverACleanRestart) {
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  format(disk);
  std::vector<std::string> acked;
  {
    Life life(scheduler, disk, random);
    ASSERT_EQ(life.error, "");
    scheduler.run_for(base::seconds(1));
    EXPECT_FALSE(life.lifecycle->is_fenced());
    life.create("orders", acked);
    scheduler.run_for(base::seconds(1));
    ASSERT_EQ(acked, std::vector<std::string>{"orders"});
    life.stop(scheduler);
  }
  Life life(scheduler, disk, random);
  ASSERT_EQ(life.error, "");
  scheduler.run_for(base::seconds(1));
  // The session of its earlier self still lasts; it is let in all the same.
  EXPECT_FALSE(life.lifecycle->is_fenced());
  const auto topic = life.node->images().current()->topic("orders");
  ASSERT_NE(topic, nullptr);
  EXPECT_EQ(topic->partition(kafka::PartitionId(0))->leader, 1);
  life.stop(scheduler);
}

TEST(MetadataNode, FollowsALogThatIsNotInMemoryWithoutHoldingUpItsReactor) {
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  penstock::testing::ColdDisk cold(disk, [&] { return scheduler.may_block(); });
  format(disk);
  for (int i = 0; i < 2; ++i) {
    Life life(scheduler, cold, random);
    ASSERT_EQ(life.error, "");
    scheduler.run_for(base::seconds(1));
    EXPECT_FALSE(life.lifecycle->is_fenced());
    life.stop(scheduler);
  }
  for (const std::string& wait : cold.waits()) EXPECT_FALSE(wait.starts_with("read ")) << wait;
}

aio::Task<> store_registered(MetadataNode& node, aio::Reactor& home, std::string host,
                             std::optional<std::int16_t>& code) {
  kafka::ControllerRegistrationRequest request;
  request.controller_id = 7;
  request.listeners.push_back({.name = "CONTROLLER", .host = std::move(host), .port = 9093});
  code = (co_await node.ask(home, std::move(request))).error_code;
}

TEST(MetadataNode, WhatADirectoryWasFormattedWithCountsOnlyUntilItsLogBegins) {
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  format(disk);
  finalize_at_first(disk, "future.version");
  EXPECT_NE(Life(scheduler, disk, random).error.find("format the storage with --feature future.version=0"),
            std::string::npos);
  ASSERT_TRUE(disk.remove(kRoot + "/bootstrap.checkpoint").has_value());
  {
    Life life(scheduler, disk, random);
    ASSERT_EQ(life.error, "");
    scheduler.run_for(base::seconds(1));
    life.stop(scheduler);
  }
  // Since then it may have been given up, as kafka-features.sh does.
  finalize_at_first(disk, "future.version");
  Life life(scheduler, disk, random);
  ASSERT_EQ(life.error, "");
  scheduler.run_for(base::seconds(1));
  EXPECT_FALSE(life.lifecycle->is_fenced());
  life.stop(scheduler);
}

TEST(MetadataNode, WhatADirectoryWasFormattedWithIsInTheLogForThoseWhoJoin) {
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  kafka::FeatureLevelRecord version;
  version.name = kMetadataVersion;
  version.feature_level = kMetadataVersionMin;
  format(disk, {version});
  const auto level_after_start = [&] {
    Life life(scheduler, disk, random);
    EXPECT_EQ(life.error, "");
    scheduler.run_for(base::seconds(1));
    const std::int16_t level = life.node->images().current()->feature_level(kMetadataVersion);
    life.stop(scheduler);
    return level;
  };
  EXPECT_EQ(level_after_start(), kMetadataVersionMin);
  format(disk);  // Whoever joins has the log alone.
  EXPECT_EQ(level_after_start(), kMetadataVersionMin);
}

TEST(MetadataNode, WhatNoRecordHoldsIsRefusedAndTheNodeGoesOn) {
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  format(disk);
  Life life(scheduler, disk, random);
  ASSERT_EQ(life.error, "");
  scheduler.run_for(base::seconds(1));
  std::optional<std::int16_t> code;
  aio::start_detached(store_registered(*life.node, life.reactor, std::string(40'000, 'h'), code));
  scheduler.run_for(base::seconds(1));
  EXPECT_EQ(code, kafka::to_wire(kafka::ErrorCode::kInvalidRegistration));
  aio::start_detached(store_registered(*life.node, life.reactor, "seven", code));
  scheduler.run_for(base::seconds(1));
  EXPECT_EQ(code, 0);
  EXPECT_TRUE(life.node->is_active_controller());
  life.stop(scheduler);
}

TEST(MetadataNode, WhatWasAnsweredSurvivesAPowerLoss) {
  for (std::uint64_t seed = 1; seed <= 15; ++seed) {
    SCOPED_TRACE(seed);
    aio::SimScheduler scheduler(seed);
    base::SeededRandom random(seed);
    penstock::testing::SimDisk disk;
    format(disk);
    std::vector<std::string> acked;
    for (int life_number = 0; life_number < 6; ++life_number) {
      Life life(scheduler, disk, random);
      ASSERT_EQ(life.error, "");
      scheduler.run_for(base::milliseconds(500));
      for (const auto& name : acked) {
        EXPECT_NE(life.node->images().current()->topic(name), nullptr) << name << " was answered and is lost";
      }
      for (int i = 0; i < 8; ++i) {
        life.create("t" + std::to_string(life_number) + "-" + std::to_string(i), acked);
        scheduler.run_for(base::microseconds(static_cast<std::int64_t>(random.below(8000))));
      }
      // The power goes while some are under way; then the process of that life is taken down.
      disk.crash(random);
      const std::size_t answered = acked.size();
      life.stop(scheduler);
      acked.resize(answered);
    }
    EXPECT_GT(acked.size(), 5U);
  }
}

std::vector<raft::OffsetAndEpoch> snapshots(base::Disk& disk) {
  std::vector<raft::OffsetAndEpoch> found;
  for (const auto& entry : disk.list(kRoot + "/__cluster_metadata-0").value()) {
    if (const auto id = raft::parse_snapshot_file_name(entry.name)) found.push_back(*id);
  }
  std::sort(found.begin(), found.end());
  return found;
}

// In the order of a snapshot.
std::vector<std::string> topics_of(base::Disk& disk, const raft::OffsetAndEpoch& id, ImageBuilder& builder) {
  raft::QuorumRecords quorum;
  const auto replay = [&](const kafka::RecordBatchView& batch) { return replay_batch(batch, builder); };
  const auto read = raft::read_snapshot(disk, kRoot + "/__cluster_metadata-0/" + raft::snapshot_file_name(id),
                                        quorum, replay);
  EXPECT_TRUE(read.has_value());
  EXPECT_EQ(quorum.kraft_version, 1);
  EXPECT_TRUE(quorum.voters && quorum.voters->size() == 1);
  std::vector<std::string> names;
  for (const auto& topic : builder.image().topics()) names.push_back(topic->name);
  return names;
}

TEST(MetadataNode, WritesASnapshotAfterSoManyBytesAndStartsFromIt) {
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  format(disk);
  std::vector<std::string> acked;
  const base::Properties properties{{"metadata.log.max.record.bytes.between.snapshots", "300"}};
  raft::OffsetAndEpoch newest;
  {
    Life life(scheduler, disk, random, properties);
    ASSERT_EQ(life.error, "");
    scheduler.run_for(base::seconds(1));
    for (int i = 0; i < 6; ++i) {
      life.create("t" + std::to_string(i), acked);
      scheduler.run_for(base::seconds(1));
    }
    ASSERT_EQ(acked.size(), 6U);
    const auto written = snapshots(disk);
    ASSERT_GE(written.size(), 3U) << "none but the bootstrap snapshot";
    newest = written.back();
    EXPECT_LE(newest.offset, life.node->raft().high_watermark());
    EXPECT_EQ(life.node->raft().snapshot(), newest);
    ImageBuilder read;
    const auto names = topics_of(disk, newest, read);
    EXPECT_GE(names.size(), 4U);
    EXPECT_EQ(names, std::vector<std::string>(acked.begin(), acked.begin() + std::ssize(names)));
    EXPECT_EQ(*read.image().broker(kafka::NodeId(1)),
              *life.node->images().current()->broker(kafka::NodeId(1)));
    // Nothing new, nothing more.
    scheduler.run_for(base::seconds(10));
    EXPECT_EQ(snapshots(disk), written);
    life.stop(scheduler);
  }
  // What is before the newest snapshot is not looked at.
  disk.crash(random);
  Life life(scheduler, disk, random, properties);
  ASSERT_EQ(life.error, "");
  scheduler.run_for(base::seconds(1));
  for (const auto& name : acked) EXPECT_NE(life.node->images().current()->topic(name), nullptr) << name;
  life.stop(scheduler);
}

TEST(MetadataNode, CleansItsLogUpToASnapshotAndGoesOn) {
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  format(disk);
  std::vector<std::string> acked;
  const base::Properties properties{{"metadata.log.max.record.bytes.between.snapshots", "300"},
                                    {"metadata.max.retention.bytes", "0"}};
  for (int life_number = 0; life_number < 3; ++life_number) {
    Life life(scheduler, disk, random, properties);
    ASSERT_EQ(life.error, "");
    scheduler.run_for(base::seconds(1));
    for (const auto& name : acked) EXPECT_NE(life.node->images().current()->topic(name), nullptr) << name;
    for (int i = 0; i < 5; ++i) {
      life.create("t" + std::to_string(life_number) + "-" + std::to_string(i), acked);
      scheduler.run_for(base::seconds(1));
    }
    scheduler.run_for(base::seconds(70));
    // The newest stays, whatever its size.
    const auto left = snapshots(disk);
    ASSERT_EQ(left.size(), 1U);
    EXPECT_EQ(life.node->raft().start_offset(), left.front().offset);
    disk.crash(random);
    life.stop(scheduler);
  }
  EXPECT_EQ(acked.size(), 15U);
}

TEST(MetadataNode, WritesASnapshotAfterTheIntervalWhenThereIsAnythingNew) {
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  format(disk);
  std::vector<std::string> acked;
  Life life(scheduler, disk, random, {{"metadata.log.max.snapshot.interval.ms", "60000"}});
  ASSERT_EQ(life.error, "");
  scheduler.run_for(base::seconds(130));
  EXPECT_EQ(snapshots(disk).size(), 1U);
  life.create("orders", acked);
  scheduler.run_for(base::seconds(1));
  ASSERT_EQ(snapshots(disk).size(), 2U);
  ImageBuilder read;
  EXPECT_EQ(topics_of(disk, snapshots(disk).back(), read), acked);
  life.stop(scheduler);
}

aio::Task<> set_quota(Life& life, int rate, int& accepted) {
  kafka::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  entry.entity.push_back({.entity_type = "user", .entity_name = "alice"});
  entry.ops.push_back({.key = "producer_byte_rate", .value = static_cast<double>(rate)});
  const auto response = co_await life.node->ask(life.reactor, std::move(request));
  if (response.entries.at(0).error_code == 0) ++accepted;
}

TEST(MetadataNode, AFullQueueOfAdminRequestsCompletesAndStillAdmitsBrokers) {
  constexpr int kCapacity = 10'000;
  aio::SimScheduler scheduler(1);
  base::SeededRandom random(1);
  penstock::testing::SimDisk disk;
  format(disk);
  Life life(scheduler, disk, random);
  scheduler.run_for(base::seconds(1));
  for (const int factor : {2, 10}) {
    int accepted = 0;
    for (int i = 1; i <= factor * kCapacity; ++i) aio::start_detached(set_quota(life, i, accepted));
    const kafka::AllocateProducerIdsRequest request{.broker_id = 1,
                                                    .broker_epoch = life.lifecycle->epoch().value()};
    std::optional<kafka::AllocateProducerIdsResponse> response;
    aio::start_detached(penstock::testing::keep(life.node->ask(life.reactor, request), response));
    scheduler.run_for(base::seconds(5));
    EXPECT_NEAR(accepted, kCapacity, 1);
    EXPECT_EQ(response.value().error_code, 0);
  }
  life.stop(scheduler);
}

}  // namespace
}  // namespace penstock::metadata::metadata_node_test
