#include "cli/topics/record_deletion.h"

#include "base/aio/sleep.h"
#include "cli/view/group_state.h"
#include "kafka/client/asking.h"
#include "kafka/client/cluster.h"
#include "kafka/client/retry_policy.h"
#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/delete_records_response.h"

namespace penstock::cli {
namespace {

class RecordDeletion {
 public:
  RecordDeletion(kafka::AdminClient& admin, view::Offsets offsets)
      : admin_(admin), open_(std::move(offsets)) {}

  bool is_done() const { return open_.empty(); }
  DeletionResults take_results() { return std::move(results_); }

  // Sends one request to each leader, all at once, because a response waits for the followers.
  aio::Task<> try_once(base::Duration timeout) {
    const view::Offsets offsets = std::exchange(open_, {});
    std::vector<std::string> names;
    for (const auto& [where, offset] : offsets) names.push_back(where.topic);
    const auto cluster = co_await view::describe_topics(admin_, {std::move(names)});
    std::map<kafka::NodeId, kafka::DeleteRecordsRequest> requests;
    for (const auto& [where, offset] : offsets) {
      if (!cluster) {
        results_[where] = base::fail(cluster.error());
      } else if (const auto leader = cluster->leader_of(where)) {
        auto& topics = requests[*leader].topics;
        if (topics.empty() || topics.back().name != where.topic) topics.emplace_back().name = where.topic;
        topics.back().partitions.push_back({where.partition, offset});
      } else {
        const std::int16_t code = kafka::to_wire(leader.error());
        const char* why =
            kafka::is_asked_again(code) ? "the partition has no leader" : "the partition does not exist";
        set_error(where, offset, code,
                  cluster->refused.contains(where.topic) ? view::group_error_text(code) : why);
      }
    }
    std::vector<aio::Task<>> tasks;
    for (auto& [leader, request] : requests) {
      // The leader gives up first. If the request were sent again, -1 would also delete newer records.
      request.timeout_ms = static_cast<std::int32_t>(timeout / base::milliseconds(1) * 4 / 5);
      tasks.push_back(send(std::move(request), offsets));
    }
    co_await view::all_of(std::move(tasks));
  }

 private:
  void set_error(const view::TopicPartition& where, std::int64_t offset, std::int16_t code,
                 const std::string& text) {
    results_[where] = base::fail(kafka::response_error(code, text));
    admin_.forget_leaders(where.topic);
    if (kafka::is_asked_again(code)) open_[where] = offset;
  }

  aio::Task<> send(kafka::DeleteRecordsRequest request, const view::Offsets& offsets) {
    const auto& first = request.topics.front();
    const auto response =
        co_await admin_.ask_leader(first.name, first.partitions.front().partition_index, request);
    for (const auto& topic : request.topics) {
      for (const auto& one : topic.partitions) {
        results_[{topic.name, one.partition_index}] =
            base::fail(response ? kafka::missing_result("DeleteRecords", "the partition") : response.error());
      }
    }
    if (!response) co_return;
    for (const auto& topic : response->topics) {
      for (const auto& one : topic.partitions) {
        const auto asked = offsets.find({topic.name, one.partition_index});
        if (asked == offsets.end()) continue;
        results_[asked->first] = one.low_watermark;
        if (one.error_code != 0)
          set_error(asked->first, asked->second, one.error_code, view::group_error_text(one.error_code));
      }
    }
  }

  kafka::AdminClient& admin_;
  view::Offsets open_;  // These are still to be sent.
  DeletionResults results_;
};

}  // namespace

aio::Task<DeletionResults> delete_records(kafka::AdminClient& admin, aio::Reactor& reactor,
                                          view::Offsets offsets, base::Duration request_timeout,
                                          base::Duration call_timeout) {
  const base::MonoTime deadline = reactor.now() + call_timeout;
  RecordDeletion deletion(admin, std::move(offsets));
  while (!deletion.is_done()) {
    co_await deletion.try_once(std::min(request_timeout, call_timeout));
    if (deletion.is_done() || reactor.now() >= deadline) break;
    (void)co_await aio::sleep_for(reactor, base::milliseconds(100));
  }
  co_return deletion.take_results();
}

}  // namespace penstock::cli
