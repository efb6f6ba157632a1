#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "cli/console/front_door.h"
#include "cli/console/history.h"
#include "cli/console/record_scan.h"
#include "kafka/record_batch.h"
#include "kafka/record_batch_builder.h"
#include "tests/unit/base/objects/simulated_calls.h"

namespace penstock::console::console_test {
namespace {

// 0 when the call may go on.
int status_at_door(std::string target, std::string host, std::string origin = "", std::string site = "") {
  const std::string hosts[] = {"kafka.example.com"};
  const net::HttpRequest request{.method = target.starts_with("/api/") ? "POST" : "GET",
                                 .target = target,
                                 .has_origin = !origin.empty(),
                                 .host = host,
                                 .origin = origin,
                                 .fetch_site = site};
  if (const auto rejected = answer_at_door(request, hosts)) return rejected->status;
  if (request.method == "POST") return 0;
  return objects::test::SimulatedCalls().wait(page_routes().answer(request)).status;
}

TEST(ConsoleDoor, OnlyItsOwnNamesAndItsOwnPage) {
  EXPECT_EQ(status_at_door("/api/topics", "localhost:9640", "http://localhost:9640", "same-origin"), 0);
  EXPECT_EQ(status_at_door("/api/topics", "Kafka.example.com", "https://Kafka.example.com"), 0);
  EXPECT_EQ(status_at_door("/", "[::1]:9640", "", "cross-site"), 200) << "a link";
  for (const char* host : {"", "evil.com", "localhost.evil.com", "kafka.example.com.evil.com:9640"})
    EXPECT_EQ(status_at_door("/", host), 403) << host;
  for (const char* origin : {"null", "http://evil.com", "http://localhost:8080", "http://localhost:96400"})
    EXPECT_EQ(status_at_door("/api/topics", "localhost:9640", origin), 403) << origin;
  EXPECT_EQ(status_at_door("/api/topics", "localhost:9640", "", "same-site"), 403);
  EXPECT_EQ(status_at_door("/../../etc/passwd", "localhost"), 404);
}

Reading reading(int started, int bytes, int fast, int slow) {
  const auto bucket = [](std::string api, std::string bound, int count) {
    return "penstock_request_seconds_bucket{api=\"" + api + "\",le=\"" + bound + "\"} " +
           std::to_string(count) + "\n";
  };
  return read_metrics("# HELP x 1\nprocess_start_time_seconds " + std::to_string(started) +
                      "\nkafka_server_brokertopicmetrics_bytesin_total{topic=\"a\"} " +
                      std::to_string(bytes) + "\n" + bucket("Produce", "0.001", fast) +
                      bucket("Produce", "0.002", fast + slow) + bucket("Produce", "+Inf", fast + slow) +
                      bucket("Fetch", "0.001", 7 * bytes) + "cut off");
}

TEST(ConsoleHistory, RatesAndLatenciesAreOfTheTimeBetweenTwoLooks) {
  History history;
  history.add({.at_ms = 1000, .readings = {{1, reading(1, 5000, 1000, 0)}}});
  EXPECT_FALSE(history.traffic_of("a")) << "one look gives no rate";
  history.add({.at_ms = 3000, .readings = {{1, reading(1, 5600, 1000, 100)}}});
  EXPECT_EQ(history.traffic_of("a")->bytes_in, 300);
  EXPECT_EQ(history.traffic_of("quiet")->bytes_in, 0);
  EXPECT_DOUBLE_EQ(*history.samples().back().produce_median_ms, 1.5);
  history.add({.at_ms = 5000, .readings = {{1, reading(4, 9000, 1, 0)}}});
  EXPECT_FALSE(history.samples().back().traffic) << "it has started again, and counts anew";
  ASSERT_EQ(history.events().size(), 1u);
  EXPECT_EQ(history.events()[0].text, "Broker 1 restarted");
}

TEST(ConsoleHistory, ObjectStorageIsTheTotalOfAllBrokers) {
  const std::string lag = "penstock_remote_upload_lag_bytes 5\n";
  History history;
  history.add({.at_ms = 1,
               .readings = {{1, read_metrics(lag + "penstock_object_storage_failing 1\n")},
                            {2, read_metrics(lag + "penstock_object_storage_failing 0\n"
                                                   "penstock_backup_last_success_timestamp_seconds 7\n")}}});
  EXPECT_TRUE(history.object_storage().is_failing);
  EXPECT_EQ(history.object_storage().upload_lag_bytes, 10);
  EXPECT_EQ(history.object_storage().last_backup_ms, 7000);
}

TEST(ConsoleHistory, TheStoreFailsForAWhileAfterAFailedRequest) {
  History history;
  const auto is_failing = [&history](std::int64_t at_ms, const std::string& errors) {
    const std::string text = "penstock_remote_store_errors_total{fault=\"denied\"} " + errors + "\n";
    history.add({.at_ms = at_ms, .readings = {{1, read_metrics(text)}}});
    return history.object_storage().is_failing;
  };
  EXPECT_FALSE(is_failing(1000, "3"));
  EXPECT_TRUE(is_failing(2000, "4"));
  EXPECT_TRUE(is_failing(3000, "4"));
  EXPECT_FALSE(is_failing(2000 + History::kStoreFailingMs, "4"));
}

TEST(ConsoleHistory, MirrorsComeFromTheirCoordinator) {
  History history;
  history.add(
      {.at_ms = 1,
       .readings = {{1, {}}, {2, read_metrics("penstock_mirror_lag_seconds{mirror=\"old\"} 1.5\n")}}});
  EXPECT_EQ(history.mirrors().at("old").lag_ms, 1500);
}

TEST(ConsoleHistory, AFailoverIsToldOnceAndNothingGrows) {
  History history;
  history.add({.at_ms = 1, .is_up = {{1, true}, {2, true}}, .controller = 1});
  history.add({.at_ms = 2});
  history.add({.at_ms = 3, .is_up = {{1, false}, {2, true}}, .controller = 2});
  history.add({.at_ms = 4, .is_up = {{1, false}, {2, true}}, .controller = 2});
  ASSERT_EQ(history.events().size(), 2u);
  EXPECT_EQ(history.events()[0].text, "Broker 1 is down");
  EXPECT_EQ(history.events()[1].text, "Node 2 took over as active controller from node 1");
  for (int i = 1; i <= 2000; ++i) history.add({.at_ms = i * 2000, .is_up = {{1, i % 2 == 0}}});
  EXPECT_EQ(history.events().size(), History::kEventsMax);
  EXPECT_EQ(history.samples().size(), 451u);
}

TEST(ConsoleHistory, ABrokerIsDownBeforeItStartsAgain) {
  History history;
  history.add({.at_ms = 2000, .is_up = {{1, true}}, .readings = {{1, {.started_s = 1}}}});
  history.add({.at_ms = 4000, .is_up = {{1, false}}, .readings = {{1, {.started_s = 3}}}});
  ASSERT_EQ(history.events().size(), 2u);
  EXPECT_EQ(history.events()[0].text, "Broker 1 is down");
  EXPECT_EQ(history.events()[1].text, "Broker 1 restarted");
}

TEST(ConsoleHistory, NewTopicsAreNoMoveOfLeaders) {
  History history;
  history.add({.at_ms = 1, .readings = {{1, {.leaders = 0}}, {2, {.leaders = 0}}}});
  history.add({.at_ms = 2, .readings = {{1, {.leaders = 3}}, {2, {.leaders = 3}}}});
  history.add({.at_ms = 3, .readings = {{1, {.leaders = 6}}}});
  history.add({.at_ms = 4, .is_silent = true});
  history.add({.at_ms = 5, .is_silent = true});
  ASSERT_EQ(history.events().size(), 2u);
  EXPECT_EQ(history.events()[0].text, "Partition leader counts changed: broker 1 from 3 to 6");
  EXPECT_EQ(history.events()[1].text, "No broker is reachable");
}

class ConsoleScan : public ::testing::Test {
 protected:
  void append(const std::vector<std::string>& values, std::int64_t producer = -1) {
    kafka::RecordBatchBuilder batch(options(producer));
    for (const std::string& value : values)
      batch.append(end_++, base::as_bytes("key"), base::as_bytes(value));
    add(*batch.build());
  }
  void end_transaction(std::int64_t producer, bool is_commit) {
    add(kafka::end_transaction_marker(options(producer), 0, is_commit, 0));
    ++end_;
  }
  kafka::RecordBatchOptions options(std::int64_t producer) const {
    return {.base_offset = kafka::Offset(end_),
            .compression = producer < 0 ? kafka::Compression::kLz4 : kafka::Compression::kNone,
            .producer_id = kafka::ProducerId(producer),
            .is_transactional = producer >= 0};
  }
  void add(const base::Bytes& bytes) { log_.insert(log_.end(), bytes.begin(), bytes.end()); }
  static std::string shown(const Step& step) {
    std::string text;
    for (const Found& one : step.records)
      text += one.value->bytes + (one.transaction ? std::string(":") + one.transaction : "") + " ";
    return text + "-> " + std::to_string(step.next);
  }

  base::Bytes log_;
  std::int64_t end_ = 0;
};

TEST_F(ConsoleScan, KeepsTheFirstOrTheLastThatMatch) {
  append({"a.0", "A.1", "ax2"});
  append({"a.3", "a.4", "a.5"});
  EXPECT_EQ(shown(*scan_records({log_}, {.from = 1, .to = 5, .text = "a.", .limit = 2})), "A.1 a.3 -> 4");
  const Step last = *scan_records({log_}, {.from = 1, .to = 5, .text = "a.", .limit = 2, .keeps_last = true});
  EXPECT_EQ(shown(last), "a.3 a.4 -> 5");
  EXPECT_EQ(last.looked, 4u);
  EXPECT_EQ(last.dropped, 1u);
  EXPECT_EQ(shown(*scan_records({log_}, {.to = 6, .key = "ke"})), "-> 6");
  const auto costly = [](const decode::EncodedField&) {
    return decode::DecodedField{"1", {}, {}, kStepBytesMax};
  };
  EXPECT_EQ(shown(*scan_records({log_}, {.from = 1, .to = 5, .limit = 9, .decode = costly})), "A.1 -> 2")
      << "decoding counts against the step's limit";
}

TEST_F(ConsoleScan, SaysWhatIsAbortedOrStillOpen) {
  append({"lost"}, 7);
  append({"other"}, 8);
  end_transaction(7, false);
  end_transaction(8, true);
  append({"again"}, 7);
  end_transaction(7, true);
  append({"open"}, 9);
  EXPECT_EQ(shown(*scan_records({log_, {{0, 7}}, 6}, {.to = 7, .limit = 9})),
            "lost:aborted other again open:pending -> 7");
}

TEST_F(ConsoleScan, CutsBetweenCharactersAndTellsBytesFromText) {
  std::string euros;
  for (int i = 0; i < 2000; ++i) euros += "€";
  append({euros, "\xff\xfe"});
  const auto records = json_of(*scan_records({log_}, {.to = 2, .limit = 2}), 0)["records"];
  EXPECT_EQ(records[0]["value"]["text"].get<std::string>(), euros.substr(0, 4095));
  EXPECT_TRUE(records[0]["isCut"].get<bool>());
  EXPECT_EQ(records[1]["value"]["base64"].get<std::string>(), "//4=");
}

TEST_F(ConsoleScan, ABatchThatCannotBeReadIsNamedAndPassed) {
  append({"good"});
  const std::size_t second = log_.size();
  append({"bad", "worse"});
  const std::size_t third = log_.size();
  append({"behind"});
  log_[second + kafka::kBatchHeaderBytes] ^= 0xff;
  const Step step = *scan_records({log_}, {.to = 4, .text = "o", .limit = 9});
  ASSERT_EQ(step.records.size(), 2u);
  EXPECT_TRUE(step.records[1].flaw.starts_with("offsets 1 to 2: ")) << step.records[1].flaw;
  EXPECT_EQ(step.next, 3);
  EXPECT_EQ(scan_records({base::ByteSpan(log_).subspan(second)}, {.from = 1, .to = 2})->next, 2);
  log_[third + kafka::kBatchMagicAt] = 9;
  const auto unknown = scan_records({base::ByteSpan(log_).subspan(third)}, {.from = 3, .to = 4});
  EXPECT_TRUE(unknown.error().what().contains("offset 3"));
}

}  // namespace
}  // namespace penstock::console::console_test
