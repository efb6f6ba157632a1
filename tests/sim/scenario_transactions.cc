// Three brokers and clients that consume, process and produce in transactions, by both versions of the
// protocol, among the faults of replication. Clients are stopped and go on too late, answers are lost and
// questions arrive late, transactional ids expire, the topics with the coordinators' state are compacted.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/aio/gate.h"
#include "tests/sim/committed_reader.h"
#include "tests/sim/copier.h"
#include "tests/sim/faults.h"
#include "tests/sim/scenario_parts.h"
#include "tests/sim/transaction_checks.h"
#include "tests/sim/transaction_history.h"

namespace penstock::sim {

namespace {

constexpr int kBrokers = 3;
constexpr int kCopiers = 3;
constexpr int kResults = 3;  // Partitions of what they write.
constexpr const char* kFrom = "orders";
constexpr const char* kTo = "results";
constexpr std::int32_t kTimeoutMs = 5'000;
constexpr base::Duration kLateMax = base::seconds(3);
// A client that does nothing else commits so many within three minutes, though the first is too late: where
// the network is slow and each write is flushed, one takes four seconds.
constexpr std::uint64_t kGoal = 5;
constexpr auto kGoalPatience = std::chrono::minutes(3);

bool is_compacted(std::uint64_t seed) { return seed % 3 == 0; }

ClusterOptions transactions_options_of(std::uint64_t seed) {
  ClusterOptions options{
      .nodes = kBrokers,
      .replicas = kBrokers,
      .min_insync_replicas = 2,
      .is_flushed = seed % 2 == 0,
      .in_flight_max = 5,
      .properties = {{"offsets.topic.num.partitions", "3"}, {"transaction.state.log.num.partitions", "3"}}};
  if (is_compacted(seed)) {
    // Each replica is cleaned for itself: they are no longer equal byte by byte.
    options.are_others_idle = true;
    options.properties["log.roll.ms"] = "4000";
    options.properties["log.cleaner.backoff.ms"] = "1000";
    options.properties["log.cleaner.min.cleanable.ratio"] = "0.01";
  }
  if (seed % 4 == 1) {
    options.properties["transactional.id.expiration.ms"] = "3000";
    options.properties["transaction.remove.expired.transaction.cleanup.interval.ms"] = "1000";
  }
  return options;
}

class Transactions {
 public:
  explicit Transactions(std::uint64_t seed)
      : cluster_(*new Cluster(seed, speed_of(seed), transactions_options_of(seed))),
        history_(cluster_.history, kTimeoutMs),
        client_(cluster_.network, "client", kBrokers),
        reader_(client_, history_, kTo, kResults),
        last_client_(cluster_.network, "client", kBrokers),
        last_reader_(last_client_, history_, kTo, kResults) {
    cluster_.replica_checks.push_back(std::make_unique<TransactionChecks>(cluster_.history));
    choose_network(cluster_);
    if (seed % 2 == 1) cluster_.network.set_late_max(kLateMax);
    if (is_compacted(seed)) configs_["cleanup.policy"] = "compact";
    for (int number = 0; number < kCopiers; ++number) {
      copiers_.push_back(
          std::make_unique<Copier>(cluster_.network, kBrokers, history_,
                                   CopierOptions{.number = number,
                                                 .from = kFrom,
                                                 .from_partition = number % cluster_.options.partitions,
                                                 .to = kTo,
                                                 .to_partitions = kResults,
                                                 .is_old = number == 0,
                                                 .timeout_ms = kTimeoutMs}));
    }
  }

  Outcome run() {
    begin();
    int faults = 0;
    for (; faults < kRounds && !cluster_.has_failed(); ++faults) happen();
    cluster_.network.set_reset_one_in(0);
    if (!cluster_.has_failed()) calm_down();
    if (!cluster_.has_failed()) cluster_.finish();
    if (!cluster_.has_failed()) {
      last_reader_.start_final_read();
      expect([this] { return last_reader_.is_done(); },
             "committed records cannot be read up to the end within a minute after the last transaction");
    }
    Outcome outcome = outcome_of(cluster_, faults);
    outcome.seen["transactions committed"] = history_.committed_count();
    return outcome;
  }

 private:
  void expect(const std::function<bool()>& condition, const char* otherwise,
              base::Duration patience = kPatience) {
    if (!cluster_.run_until(condition, patience) && !cluster_.has_failed())
      cluster_.history.violation(otherwise);
  }

  static aio::Task<> prepare(Transactions* self) {
    // Before the topics of the coordinators are made, which have no such config of their own.
    co_await change_default(self->client_, "min.insync.replicas", "2");
    co_await self->client_.create_topic(kTo, kResults, kBrokers, self->configs_);
    self->is_prepared_ = true;
  }

  // Internal topics have as many replicas as there are brokers when they are made: all are there then.
  void begin() {
    for (auto& host : cluster_.hosts) cluster_.start_host(host->id());
    cluster_.start_clients();
    expect([this] { return is_settled(); }, "a minute after the start not every replica is in sync");
    client_.reactor().post([this] { aio::start_detached(prepare(this)); });
    expect([this] { return is_prepared_; }, "a minute after the start a topic is not made");
    for (auto& copier : copiers_) copier->start();
    reader_.start();
    const std::vector<std::uint64_t> none(copiers_.size(), 0);
    expect([&] { return have_all_committed(none); },
           "a client has committed nothing a minute after the start");
  }

  // Brokers fail, and a client is stopped for some time, or asks to commit a transaction that is too old.
  void happen() {
    cluster_.run_for(cluster_.some_time(base::seconds(4)));
    Copier& late = *copiers_[cluster_.random().below(copiers_.size())];
    const bool is_frozen = cluster_.random().below(2) == 0;
    if (is_frozen) {
      late.set_frozen(true);
    } else {
      late.oversleep();
    }
    damage(cluster_);
    if (cluster_.random().below(2) == 0) {
      cluster_.run_for(cluster_.some_time(base::seconds(2)));
      damage(cluster_);
    }
    cluster_.run_for(cluster_.some_time(base::seconds(12)));
    late.set_frozen(false);
    mend(cluster_);
  }

  bool have_all_committed(const std::vector<std::uint64_t>& more_than) const {
    for (std::size_t i = 0; i < copiers_.size(); ++i) {
      if (copiers_[i]->committed() <= more_than[i]) return false;
    }
    return true;
  }

  bool is_settled() {
    if (!cluster_.is_whole() || !cluster_.is_in_sync()) return false;
    const auto image = cluster_.host(1).run()->parts().metadata->images().current();
    return std::ranges::all_of(image->topics(), [](const auto& topic) {
      return std::ranges::all_of(topic->partitions, [](const auto& partition) {
        return partition->isr.size() == partition->replicas.size() && !partition->is_being_reassigned();
      });
    });
  }

  // Everything is decided: whoever is too late is refused, and nothing that was left open holds readers back.
  void calm_down() {
    expect([this] { return is_settled(); }, "a minute after the last fault not every replica is in sync");
    const auto now = cluster_.scheduler.now().time_since_epoch();
    history_.calm(std::chrono::duration_cast<base::milliseconds>(now).count());
    std::vector<std::uint64_t> goals;
    for (auto& copier : copiers_) {
      goals.push_back(copier->committed() + kGoal);
      copier->oversleep();
    }
    expect([&] { return have_all_committed(goals); },
           "a client commits too little within three minutes after the last fault", kGoalPatience);
    for (auto& copier : copiers_) copier->stop();
    const auto is_stopped = [](const auto& copier) { return copier->is_stopped(); };
    expect([&] { return std::ranges::all_of(copiers_, is_stopped); },
           "a client does not hear within a minute what became of its last transaction");
  }

  Cluster& cluster_;
  TransactionHistory history_;
  Client client_;
  CommittedReader reader_;
  Client last_client_;
  CommittedReader last_reader_;
  std::vector<std::unique_ptr<Copier>> copiers_;
  std::map<std::string, std::string> configs_{{"min.insync.replicas", "2"}};
  bool is_prepared_ = false;
};

}  // namespace

// Never freed, as what it has posted.
Outcome run_transactions(std::uint64_t seed) { return (new Transactions(seed))->run(); }

}  // namespace penstock::sim
