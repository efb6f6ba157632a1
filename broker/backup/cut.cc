#include "broker/backup/cut.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/aio/concurrently.h"
#include "broker/backup/compaction_hold.h"
#include "broker/backup/config.h"
#include "broker/backup/logger.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/replication/types.h"
#include "kafka/messages/list_transactions_request.h"
#include "kafka/messages/list_transactions_response.h"

namespace penstock::backup {

namespace {

constexpr int kCutAttemptsMax = 5;
constexpr base::Duration kCutRetryPause = base::seconds(1);
constexpr base::Duration kDrainPause = base::milliseconds(2);
// The job gives up before any broker does.
constexpr base::Duration kCommitHoldTrusted = kCommitHoldLease - base::seconds(1);

std::vector<std::pair<base::Uuid, std::int32_t>> partition_counts(const metadata::MetadataImage& image) {
  std::vector<TopicPtr> topics = user_topics(image);
  topics.push_back(image.topic(coordinator::kOffsetsTopic));
  std::vector<std::pair<base::Uuid, std::int32_t>> counts;
  for (const TopicPtr& topic : topics) {
    if (topic) counts.emplace_back(topic->id, topic->partition_count());
  }
  return counts;
}

class CutAttempt {
 public:
  CutAttempt(ClusterClient& cluster, const CutOrder& order) : cluster_(cluster), order_(order) {}

  // Reads the log start offsets. That also shows that every partition is available before commits are
  // delayed.
  aio::Task<base::Result<>> prepare() {
    image_ = cluster_.image();
    data_ = {};
    stages_ = {};
    for (const TopicPtr& topic : user_topics(*image_)) {
      std::vector<std::size_t>& stage = stages_.at(std::to_underlying(order_.stage_of(topic->name)));
      for (TopicPartition& partition : peers::partitions_of({topic})) {
        stage.push_back(data_.size());
        data_.push_back(std::move(partition));
      }
    }
    offsets_ = peers::partitions_of({image_->topic(coordinator::kOffsetsTopic)});
    const auto transactions = peers::partitions_of({image_->topic(coordinator::kTransactionsTopic)});
    std::vector<TopicPartition> all = data_;
    all.insert(all.end(), offsets_.begin(), offsets_.end());
    all.insert(all.end(), transactions.begin(), transactions.end());
    CO_TRY_ASSIGN(starts_, co_await cluster_.list_offsets(image_, all, replication::kEarliestTimestamp));
    std::set<kafka::NodeId> leaders;
    for (const TopicPartition& partition : all) leaders.insert(find_leader(*image_, partition)->broker);
    brokers_.assign(leaders.begin(), leaders.end());
    co_return base::Result<>{};
  }

  aio::Task<base::Result<Cut>> run(std::string token) {
    const base::MonoTime started = cluster_.reactor().now();
    deadline_ = started + kCommitHoldTrusted;
    auto cut = co_await read_while_held(std::move(token));
    CO_TRY(co_await cluster_.set_cluster_configs({{std::string(kCommitHold), std::nullopt}}));
    logger.info("Delayed transaction commits for {} ms to take the cut",
                (cluster_.reactor().now() - started) / base::milliseconds(1));
    const metadata::ImagePtr after = cluster_.image();
    // A new coordinator could have finished a commit unseen, and a new partition could belong to one.
    if (cut && (!has_same_leaders(*image_, *after, coordinator::kTransactionsTopic) ||
                partition_counts(*image_) != partition_counts(*after)))
      co_return base::fail(base::Errc::kUnavailable, "topics or transaction coordinators changed meanwhile");
    co_return cut;
  }

 private:
  base::Duration time_left() const { return deadline_ - cluster_.reactor().now(); }

  aio::Task<base::Result<>> wait_until_drained(kafka::NodeId broker, std::string token) {
    kafka::ListTransactionsRequest request;
    request.state_filters = {"PrepareCommit", token};
    std::string why = "did not respond in time";
    while (time_left() > base::Duration::zero()) {
      CO_TRY_ASSIGN(const auto response, co_await cluster_.call(broker, request, time_left()));
      CO_TRY(check_response(response.error_code));
      if (!response.unknown_state_filters.empty()) {
        why = "did not delay its commits; backups need this release or a later one on every broker";
      } else if (!response.transaction_states.empty()) {
        why = "did not finish the commit of " + response.transaction_states.front().transactional_id;
      } else {
        co_return base::Result<>{};
      }
      CO_TRY(co_await cluster_.pause(kDrainPause));
    }
    co_return base::fail(base::Errc::kTimedOut, fmt::format("broker {} {}", broker, why));
  }

  // Sets the given entries of `cut`. The start offsets of `partitions` are in `starts_` from `starts_at` on.
  aio::Task<base::Result<>> read_ends(const std::vector<TopicPartition>& partitions, std::size_t starts_at,
                                      const std::vector<std::size_t>& chosen,
                                      std::vector<CutPartition>& cut) {
    if (chosen.empty()) co_return base::Result<>{};
    std::vector<TopicPartition> listed;
    listed.reserve(chosen.size());
    for (const std::size_t i : chosen) listed.push_back(partitions[i]);
    CO_TRY_ASSIGN(const auto ends,
                  co_await cluster_.list_offsets(image_, listed, replication::kLatestTimestamp, time_left()));
    cut.resize(partitions.size());
    for (std::size_t i = 0; i < chosen.size(); ++i) {
      cut[chosen[i]] = {.partition = listed[i],
                        .leader_epoch = find_leader(*image_, listed[i])->epoch,
                        .start_offset = std::min(starts_[starts_at + chosen[i]], ends[i]),
                        .end_offset = ends[i]};
    }
    co_return base::Result<>{};
  }

  aio::Task<base::Result<Cut>> read_while_held(std::string token) {
    CO_TRY(co_await cluster_.set_cluster_configs({{std::string(kCommitHold), token}}));
    CO_TRY(co_await aio::run_concurrently(
        cluster_.reactor(), brokers_.size(), brokers_.size(),
        [&](std::size_t i) { return wait_until_drained(brokers_[i], token); }));
    Cut cut{.image = image_, .time_ms = cluster_.reactor().wall_ms()};
    std::vector<std::size_t> all_offsets(offsets_.size());
    std::iota(all_offsets.begin(), all_offsets.end(), 0);
    CO_TRY(co_await read_ends(offsets_, data_.size(), all_offsets, cut.offsets));
    for (const std::vector<std::size_t>& stage : stages_)
      CO_TRY(co_await read_ends(data_, 0, stage, cut.data));
    if (time_left() <= base::Duration::zero() || live_hold(*cluster_.image(), kCommitHold) != token)
      co_return base::fail(base::Errc::kTimedOut, "commits resumed before all end offsets had been read");
    co_return cut;
  }

  ClusterClient& cluster_;
  const CutOrder& order_;
  metadata::ImagePtr image_;
  std::vector<TopicPartition> data_;
  std::array<std::vector<std::size_t>, 3> stages_;  // Each CutStage has indexes into `data_`.
  std::vector<TopicPartition> offsets_;
  std::vector<std::int64_t> starts_;  // Those of `data_` come first, and those of `offsets_` follow.
  std::vector<kafka::NodeId> brokers_;
  base::MonoTime deadline_{};
};

}  // namespace

bool has_same_leaders(const metadata::MetadataImage& before, const metadata::MetadataImage& after,
                      std::string_view topic) {
  const TopicPtr was = before.topic(topic);
  const TopicPtr is = after.topic(topic);
  if (!was || !is) return was == is;
  return was->id == is->id && std::ranges::equal(was->partitions, is->partitions, [](auto& a, auto& b) {
           return a && b && a->leader_epoch == b->leader_epoch;
         });
}

aio::Task<base::Result<Cut>> take_cut(ClusterClient& cluster, const CutOrder& order, base::Random& random) {
  for (int attempts = 1;; ++attempts) {
    CutAttempt attempt(cluster, order);
    CO_TRY(co_await cluster.retry("cannot list offsets", [&] { return attempt.prepare(); }));
    CO_TRY_ASSIGN(std::string token, new_hold_token(cluster, random));
    auto cut = co_await attempt.run(std::move(token));
    if (cut) co_return cut;
    if (attempts == kCutAttemptsMax || cut.error().code() == base::Errc::kInvalidArgument)
      co_return base::fail(cut.error().context("cannot take a consistent cut"));
    logger.info("Failed to take a consistent cut; retrying: {}", cut.error().what());
    CO_TRY(co_await cluster.pause(kCutRetryPause));
  }
}

}  // namespace penstock::backup
