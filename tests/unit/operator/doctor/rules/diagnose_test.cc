#include "operator/doctor/rules/diagnose.h"

#include <gtest/gtest.h>

#include "operator/doctor/rules/forms.h"
#include "operator/doctor/rules/sources.h"

namespace penstock::diagnosis::diagnose_test {
namespace {

using Reasons = std::vector<std::string>;

// Three brokers, a topic on all of them, and a group that has read it.
class Diagnose : public ::testing::Test {
 protected:
  Diagnose() {
    facts.wall_ms = 1'767'312'000'000;
    facts.is_reached = facts.has_topics = true;
    facts.quorum = {.state = QuorumFacts::kLed, .leader = 1, .voters = {{1, 0}, {2, 100}, {3, 100}}};
    for (const int id : {1, 2, 3}) {
      facts.brokers[id] = {.contact = {"b:9092", Contact::kAnswers}, .heard_ago_ms = 100, .gauges = Gauges{}};
      facts.topics["orders"].partitions.push_back(
          {id, {id, id % 3 + 1, (id + 1) % 3 + 1}, {1, 2, 3}, {}, 0, 500, 500});
    }
    facts.groups["billing"] = {.members = {{"m", "worker", "/10.0.0.7"}},
                               .positions = {{{"orders", 0}, {500, 0}}}};
  }

  Reasons look(std::int64_t after_ms = 2000) {
    facts.wall_ms += after_ms;
    carry_over(last, facts);
    report = diagnose(last, facts);
    last = facts;
    Reasons reasons;
    for (const Finding& finding : report.findings) reasons.push_back(finding.reason);
    return reasons;
  }
  Reasons look_twice() {
    look();
    return look();
  }
  PartitionFacts& partition(int index = 0) { return facts.topics["orders"].partitions[index]; }
  std::int64_t& committed() { return facts.groups["billing"].positions.begin()->second.committed; }
  void write_evenly(std::int64_t records) {
    for (const int i : {0, 1, 2}) partition(i).stable = partition(i).end += records;
  }

  Facts facts;
  Facts last;
  Report report;
};

TEST_F(Diagnose, FindsNothingInAHealthyCluster) {
  EXPECT_EQ(look_twice(), Reasons{});
  EXPECT_EQ(exit_status(report), 0);
}

TEST_F(Diagnose, PutsTheCauseOfTheWorstFirstAndItsEffectsBehindIt) {
  facts.brokers[1].gauges->clock_ahead_ms = 60'000;
  facts.brokers[2].disks = {{.path = "/data", .total_bytes = 100 << 20, .free_bytes = 3 << 20}};
  facts.topics["orders"].min_isr = 3;
  partition().isr = {1, 3};
  EXPECT_EQ(look_twice(), (Reasons{"DiskNearlyFull", "PartitionsUnderMinISR", "ClockOff"}));
  EXPECT_EQ(report.findings[1].causes, std::vector<std::size_t>{0});
  EXPECT_EQ(exit_status(report), 2);
  EXPECT_TRUE(report_text(report).contains("Caused by finding 1\n"));
}

TEST_F(Diagnose, AdvisesAnUncleanElectionForOnePartitionAtATime) {
  partition().leader = -1;
  look_twice();
  EXPECT_TRUE(report_text(report).contains("--election-type unclean --topic TOPIC --partition PARTITION"));
  EXPECT_FALSE(report_text(report).contains("--all-topic-partitions"));
}

TEST_F(Diagnose, LeavesOutWhatOnlyOneLookHasSeen) {
  look();
  partition().isr = {1, 3};
  facts.brokers[2].contact.outcome = Contact::kSilent;
  facts.quorum = {.state = QuorumFacts::kWithoutLeader};
  EXPECT_EQ(look(), Reasons{});
  EXPECT_EQ(look(), (Reasons{"NoQuorum", "BrokerHangs", "PartitionsUnderReplicated"}));
}

TEST_F(Diagnose, TellsADeadBrokerFromAWrongAddressByTheQuorum) {
  facts.brokers[2].contact.outcome = Contact::kUnreached;
  EXPECT_EQ(look_twice(), Reasons{"WrongAdvertisedAddress"});
  facts.brokers[2].heard_ago_ms = 5000;
  EXPECT_EQ(look(), (Reasons{"BrokerDown", "VoterAway"}));
}

TEST_F(Diagnose, NamesADemotionAsTheCauseOfUnderReplication) {
  facts.brokers[1].gauges->demotions[2] = "DiskSlow";
  partition().isr = {1, 3};
  EXPECT_EQ(look_twice(), (Reasons{"BrokerDemoted", "PartitionsUnderReplicated"}));
  EXPECT_TRUE(report_text(report).contains("Broker 2 is demoted with cause DiskSlow"));
  EXPECT_EQ(report.findings[1].causes, std::vector<std::size_t>{0});
}

TEST_F(Diagnose, NamesATopicWithAcksOneUntilAcksAllIsForced) {
  auto& [name, topic] = *facts.topics.begin();
  facts.brokers[1].gauges->acks_one_batches[name] = 7;
  EXPECT_EQ(look_twice(), Reasons{"ProducerUsesAcksOne"});
  topic.is_acks_all_forced = true;
  EXPECT_EQ(look_twice(), Reasons{});
}

TEST_F(Diagnose, SuggestsRetentionBytesOnlyIfThatFreesASegment) {
  constexpr std::int64_t kMiB = 1 << 20;
  auto& [name, topic] = *facts.topics.begin();
  for (PartitionFacts& each : topic.partitions) each.bytes = 90 * kMiB;
  facts.brokers[2].disks = {{.path = "/data",
                             .total_bytes = 100 * kMiB,
                             .free_bytes = 3 * kMiB,
                             .log_bytes = 90 * kMiB,
                             .largest_topic = name,
                             .largest_topic_bytes = 90 * kMiB,
                             .largest_partition_bytes = 90 * kMiB}};
  for (const auto& [segment_bytes, config] :
       {std::pair(kMiB, "retention.bytes="), {1024 * kMiB, "retention.ms="}}) {
    topic.segment_bytes = segment_bytes;
    look();
    EXPECT_TRUE(report_text(report).contains(std::string("--add-config ") + config)) << report_text(report);
  }
}

TEST_F(Diagnose, FollowsAChainOfCauses) {
  facts.brokers[2].disks = {{.path = "/data", .error = "KAFKA_STORAGE_ERROR"}};
  facts.brokers[2].is_fenced = true;
  partition().isr = {1, 3};
  EXPECT_EQ(look_twice(), (Reasons{"DiskFailed", "BrokerCutOff", "PartitionsUnderReplicated"}));
  EXPECT_EQ(report.findings[2].causes, (std::vector<std::size_t>{0, 1}));
}

TEST_F(Diagnose, TellsOfLimitsThatAreMet) {
  facts.brokers[1].gauges = {
      .uncleanable_partitions = 1, .waiting_for_memory = 3, .open_files = 1000, .open_files_max = 1024};
  EXPECT_EQ(look_twice(), (Reasons{"CleanerFails", "FilesRunOut", "RequestsWait"}));
}

TEST_F(Diagnose, WarnsBeforeABrokerReachesTheTestedNumberOfPartitions) {
  facts.brokers[1].gauges = {.replicas = 79'999};
  EXPECT_EQ(look(), Reasons{});
  facts.brokers[1].gauges = {.replicas = 80'000};
  EXPECT_EQ(look(), Reasons{"TooManyPartitions"});
}

TEST_F(Diagnose, ReportsAnUnreadableConfigByTopicOrElseByBroker) {
  facts.brokers[1].gauges = {.unreadable_config_topics = 1};
  ASSERT_EQ(look(), (Reasons{"TopicConfigUnreadable"}));
  EXPECT_EQ(report.findings[0].subject, "broker 1");
  auto& [name, topic] = *facts.topics.begin();
  topic.config_error = "config retention.ms: invalid value '7d'";
  ASSERT_EQ(look(), (Reasons{"TopicConfigUnreadable"}));
  EXPECT_EQ(report.findings[0].subject, "topic " + name);
  EXPECT_EQ(report.findings[0].evidence[0], topic.config_error);
}

TEST_F(Diagnose, BlamesPodsThatDoNotRunWhenNobodyAnswers) {
  facts = {.bootstrap = {{"b:9092", Contact::kUnreached, "refused"}}, .brokers = {{0, {}}}};
  facts.resource = {.pods = {{0, {.name = "demo-0", .is_ready = false, .lost = "its node is gone"}}}};
  EXPECT_EQ(look(), (Reasons{"VolumeLost", "BrokerDown", "Unreachable"}));
}

TEST_F(Diagnose, GivesRemediesThatWorkOnKubernetes) {
  facts.brokers[2] = {.is_fenced = true,
                      .contact = {"demo-2.demo-brokers.kafka.svc:9092", Contact::kUnreached, "no such name"}};
  ASSERT_EQ(look_twice().at(0), "BrokerDown");
  EXPECT_TRUE(report.findings[0].remedies.at(0).command.starts_with("kubectl get pods"));
  facts.resource = {.ns = "kafka", .problems = {{"kafkatopic", "a", "b", ""}}};
  facts.resource->pods[2] = {.name = "demo-2", .is_ready = false};
  facts.resource->pods[2].state = ": 0/1 nodes are available";
  look_twice();
  const std::string text = report_text(report);
  EXPECT_TRUE(text.contains("kubectl -n kafka describe pod demo-2"));
  EXPECT_FALSE(text.contains("logs --previous"));
  EXPECT_TRUE(text.contains("kubectl -n a edit kafkatopics.penstock.dev b"));
}

TEST_F(Diagnose, TakesALargeDiskThatOthersFillForNoTrouble) {
  facts.brokers[2].disks = {{.total_bytes = 1LL << 40, .free_bytes = 1LL << 35, .log_bytes = 1 << 20}};
  EXPECT_EQ(look(), Reasons{});
  facts.brokers[2].disks[0].log_bytes = 1LL << 39;
  EXPECT_EQ(look(), Reasons{"DiskNearlyFull"});
}

TEST_F(Diagnose, BlamesItsOwnClockWhenAllBrokersAgree) {
  for (auto& [id, broker] : facts.brokers) broker.gauges->clock_ahead_ms = 60'000 + id;
  EXPECT_EQ(look(), Reasons{"ClockOff"});
  EXPECT_EQ(report.findings[0].summary, "The clock of this machine is behind");
  EXPECT_EQ(exit_status(report), 0);
}

TEST_F(Diagnose, HasPatienceWithAGroupThatCommitsEveryHalfMinute) {
  for (int second = 1; second <= 600; ++second) {
    write_evenly(1000);
    if (second % 30 == 0) committed() = partition().end - 50;
    ASSERT_EQ(look(1000), Reasons{}) << second;
  }
}

TEST_F(Diagnose, HasPatienceWithAGroupThatCatchesUp) {
  write_evenly(10'000'000);
  for (int second = 1; second <= 120; ++second) {
    write_evenly(1000);
    committed() += 1100;
    ASSERT_EQ(look(1000), Reasons{}) << second;
  }
}

TEST_F(Diagnose, AGroupBehindNothingButAbortedRecordsIsNotStuck) {
  const std::string series =
      R"(penstock_consumergroup_lag_seconds{consumergroup="billing",topic="orders",partition="0"})";
  write_evenly(100);
  look();
  facts.wall_ms += 35'000;
  read_lag_ages(series + " 0\n", facts);
  EXPECT_EQ(look(0), Reasons{});
  read_lag_ages(series + " 35\n", facts);
  EXPECT_EQ(look(0), Reasons{"GroupStandsStill"});
}

TEST_F(Diagnose, NamesTheMemberThatStandsStillButNotItsSuccessor) {
  write_evenly(100);
  look();
  const std::int64_t start_ms = facts.wall_ms;
  EXPECT_EQ(look(34'000), Reasons{});
  EXPECT_EQ(undecided(facts, start_ms), Reasons{"group billing"});
  EXPECT_EQ(look(1000), Reasons{"GroupStandsStill"});
  EXPECT_EQ(undecided(facts, start_ms), Reasons{});
  EXPECT_EQ(report.findings[0].summary,
            "Consumer group billing is stuck on orders-0, assigned to member worker on 10.0.0.7");
  facts.groups["billing"].members[0].id = "next";
  EXPECT_EQ(look(), Reasons{});
}

TEST_F(Diagnose, JudgesAShareGroupByItsReportedLag) {
  GroupFacts& group = facts.groups["billing"];
  group.type = GroupFacts::kShare;
  std::int64_t& lag = group.positions.begin()->second.share_lag;
  // The stored start offset trails the records that the group has completed.
  write_evenly(500);
  lag = 0;
  look();
  EXPECT_EQ(look(60'000), Reasons{});
  lag = 100;
  ASSERT_EQ(look(35'000), Reasons{"GroupStandsStill"});
  const Finding& finding = report.findings[0];
  EXPECT_TRUE(finding.summary.starts_with("Share group billing is stuck on orders-0"));
  EXPECT_TRUE(finding.evidence[0].starts_with("The lag is 100 records, and the start offsets"));
  ASSERT_EQ(finding.remedies.size(), 1U);
  EXPECT_EQ(finding.remedies[0].command, "kafka-share-groups.sh --group billing --describe");
}

TEST_F(Diagnose, DoesNotCountCompletedRecordsOfAShareGroupAsMissed) {
  facts.groups["billing"] = {.positions = {{{"orders", 0}, {.committed = 100, .share_lag = 50}}},
                             .type = GroupFacts::kShare};
  partition().start = 450;
  EXPECT_EQ(look_twice(), Reasons{});
  partition().start = 451;
  EXPECT_EQ(look(), Reasons{"GroupMissedRecords"});
}

TEST_F(Diagnose, ExplainsWhyAStreamsGroupIsNotReady) {
  GroupFacts& group = facts.groups["billing"];
  group.type = GroupFacts::kStreams;
  group.is_not_ready = true;
  group.missing_topics = {"sales"};
  group.missing_internal_topics = {"billing-sums-changelog"};
  EXPECT_EQ(look(), Reasons{});
  EXPECT_EQ(undecided(facts, facts.wall_ms), Reasons{"group billing"});
  ASSERT_EQ(look(35'000), Reasons{"StreamsGroupNotReady"});
  EXPECT_EQ(report.findings[0].evidence[0], "These source topics do not exist: sales");
  group.missing_topics.clear();
  ASSERT_EQ(look(), Reasons{"StreamsGroupNotReady"});
  EXPECT_TRUE(report.findings[0].evidence[0].ends_with("not been created: billing-sums-changelog"));
  // The rebalance that follows gets its own time.
  group.is_not_ready = false;
  group.is_rebalancing = true;
  EXPECT_EQ(look(), Reasons{});
}

TEST_F(Diagnose, NamesTheMemberThatHoldsUpAReconciliation) {
  GroupFacts& group = facts.groups["billing"];
  group.type = GroupFacts::kConsumer;
  group.is_rebalancing = true;
  group.members.push_back({.id = "n", .client = "hung", .host = "/10.0.0.8", .is_reconciling = true});
  look();
  ASSERT_EQ(look(35'000), Reasons{"GroupRebalances"});
  EXPECT_TRUE(report.findings[0].evidence.back().ends_with("target assignment: hung on 10.0.0.8"));
}

TEST_F(Diagnose, NotesASubscriptionToAMissingTopic) {
  facts.groups["billing"].missing_topics = {"odrers"};
  EXPECT_EQ(look(), Reasons{});
  EXPECT_EQ(look(), Reasons{"GroupTopicsMissing"});
  EXPECT_EQ(exit_status(report), 0);
}

TEST_F(Diagnose, TakesMarkersOfTransactionsForNoLag) {
  write_evenly(2);
  look();
  EXPECT_EQ(look(3'600'000), Reasons{});
}

TEST_F(Diagnose, AdvisesNoAbortOfAYoungTransactionThatNobodyTellsOf) {
  facts.transactions[{"orders", 1}] = {.producer_id = 7, .start_offset = 400, .written_ms = facts.wall_ms};
  EXPECT_EQ(look_twice(), Reasons{});
  EXPECT_EQ(look(15 * 60'000), Reasons{"TransactionHangs"});
}

TEST_F(Diagnose, KnowsWhenTransactionsMayHaveNoCoordinator) {
  EXPECT_FALSE(facts.may_lack_coordinator());
  facts.brokers[2].is_fenced = true;
  EXPECT_TRUE(facts.may_lack_coordinator());
  auto& states = facts.topics["__transaction_state"].partitions = {{.leader = 1}, {.leader = 3}};
  EXPECT_FALSE(facts.may_lack_coordinator());
  for (const int leader : {-1, 2}) {
    states[1].leader = leader;
    EXPECT_TRUE(facts.may_lack_coordinator());
  }
}

TEST_F(Diagnose, HalvesATopicByItsLargestPartitionAnywhere) {
  facts.brokers[2].disks = {{"/data", "", 1000 << 20, 30 << 20, 900 << 20, "orders", 900 << 20, 600}};
  const auto retention = [this] {
    look();
    const std::string& command = report.findings.at(0).remedies.at(0).command;
    return command.contains("retention.bytes") ? command.substr(command.find('=') + 1) : "none";
  };
  partition(0).bytes = 600;
  partition(1).bytes = 1000;
  EXPECT_EQ(retention(), "none");
  partition(2).bytes = 0;
  EXPECT_EQ(retention(), "500");
  partition(2).bytes = 60'000;
  EXPECT_EQ(retention(), "none");
}

TEST_F(Diagnose, SendsCommandsToTheAddressThatHasAnswered) {
  facts.brokers[2].disks = {{.total_bytes = 100 << 20, .free_bytes = 3 << 20}};
  facts.address = "demo.svc:9092";
  facts.is_address_guessed = true;
  facts.bootstrap = {{"demo.svc:9092", Contact::kAnswers}, {"localhost:9092", Contact::kAnswers}};
  look();
  EXPECT_TRUE(report_text(report).contains(" --bootstrap-server demo.svc:9092\n"));
  facts.bootstrap[0].outcome = Contact::kUnreached;
  look();
  EXPECT_TRUE(report_text(report).contains(" --bootstrap-server localhost:9092\n"));
}

TEST_F(Diagnose, SendsKubectlToTheKubernetesThatWasRead) {
  facts.brokers[1].gauges.reset();
  facts.resource = {.ns = "kafka",
                    .is_asleep = true,
                    .unseen_generation = 2,
                    .problems = {{"kafkatopic", "a", "b", ""}},
                    .kubeconfig = "/k",
                    .context = "c"};
  facts.resource->findings = {{.reason = "DiskFull", .remedies = {{"edit", "kubectl -n kafka edit"}}}};
  ASSERT_EQ(look_twice().size(), 4u);
  for (const Finding& finding : report.findings)
    EXPECT_TRUE(finding.remedies.at(0).command.starts_with("kubectl --kubeconfig /k --context c "))
        << finding.reason;
}

TEST_F(Diagnose, CallsNoClusterHealthyWhoseBrokersItHasNotReached) {
  facts = {};
  facts.resource = {.ns = "kafka", .name = "demo"};
  EXPECT_EQ(look_twice(), Reasons{});
  EXPECT_EQ(exit_status(report), 1);
  EXPECT_FALSE(report_text(report).contains("No problems found"));
  facts.resource->findings = {{.reason = "DiskFull", .severity = Severity::kCritical}};
  look();
  EXPECT_EQ(exit_status(report), 2);
}

TEST_F(Diagnose, CallsNoClusterHealthyWhoseTopicsAreHidden) {
  facts.topics.clear();
  facts.groups.clear();
  facts.unlisted_topics = {"orders"};
  look();
  EXPECT_EQ(exit_status(report), 0) << "The topic may just have been created or deleted.";
  look();
  EXPECT_EQ(exit_status(report), 1);
  EXPECT_TRUE(report_text(report).contains("this user is not authorized to describe 1 topic"));
  EXPECT_FALSE(report_text(report).contains("No problems found"));
}

TEST_F(Diagnose, CallsNoClusterHealthyWhoseProblemHasJustBegun) {
  look();
  partition().isr = {1, 2};
  EXPECT_EQ(look(), Reasons{});
  EXPECT_EQ(exit_status(report), 1);
}

TEST_F(Diagnose, ReportsAStoppedOperatorWithoutAPendingChange) {
  facts.resource = {.ns = "kafka", .name = "demo", .is_operator_stopped = true};
  EXPECT_EQ(look_twice(), Reasons{"OperatorAway"});
}

TEST_F(Diagnose, MarksTheLagOfAGroupWithHiddenTopicsAsIncomplete) {
  facts.groups["billing"].members.push_back({"n", "other", "/10.0.0.8"});
  facts.groups["billing"].hidden_topics = {"secret"};
  write_evenly(100);
  look();
  ASSERT_EQ(look(60'000), Reasons{"GroupStandsStill"});
  EXPECT_TRUE(report.findings[0].evidence.back().starts_with("The lag is incomplete"));
  EXPECT_FALSE(report_text(report).contains("other members are making progress"));
}

TEST_F(Diagnose, TakesOneStickyBatchForNoHotPartition) {
  look();
  partition(1).end += 1000;
  EXPECT_EQ(look(), Reasons{});
  partition(1).end += 50'000;
  EXPECT_EQ(look(), Reasons{"HotPartition"});
}

TEST_F(Diagnose, TellsTenOfAThousandAlike) {
  for (int i = 0; i < 1000; ++i) {
    const int id = i % 3 + 1;
    facts.topics["t" + std::to_string(i)] = {false, 2, {{id, {id}, {id}}}};
  }
  EXPECT_EQ(look().size(), 10u);
  EXPECT_EQ(report.left_out, 990u);
}

TEST_F(Diagnose, LetsNoNameWriteToTheTerminalOrACommandIntoTheCondition) {
  facts.brokers[1].gauges->throttled = {{"producer_byte_rate", "", "\x1b[2J\n -- -- type: $ reboot\xff", 1}};
  look();
  EXPECT_FALSE(report_text(report).contains('\x1b'));
  const std::vector<Finding> read = read_condition_message(condition_message(report.findings));
  ASSERT_EQ(read.size(), 1u);
  EXPECT_EQ(read[0].reason, "ClientThrottled");
  EXPECT_EQ(read[0].remedies[0].command, report.findings[0].remedies[0].command);
}

TEST_F(Diagnose, CutsALongNameBetweenItsCharacters) {
  for (std::string name : {"", "a"}) {
    for (int i = 0; i < 5000; ++i) name += "\xc3\xa4";
    facts.brokers[1].gauges->throttled = {{"producer_byte_rate", "", name, 1}};
    look();
    EXPECT_TRUE(report.findings.at(0).summary.ends_with("\xc3\xa4..."));
  }
}

TEST_F(Diagnose, SaysTheSameInTheConditionWhileFiguresMove) {
  facts.brokers[2].disks = {{.total_bytes = 100 << 20, .free_bytes = 8 << 20}};
  write_evenly(100);
  look();
  ASSERT_EQ(look(60'000), (Reasons{"DiskNearlyFull", "GroupStandsStill"}));
  const std::string message = condition_message(report.findings);
  facts.brokers[2].disks[0].free_bytes = 4 << 20;
  write_evenly(100);
  look();
  EXPECT_EQ(condition_message(report.findings), message);
}

}  // namespace
}  // namespace penstock::diagnosis::diagnose_test
