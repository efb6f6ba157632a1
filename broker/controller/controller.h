// The controller's core: it decides what the metadata log says next.
//
// decide(state, request) gives records and the answer to send once they are committed; replay(record) is the
// only thing that changes the replicated state. What it knows besides (who sent heartbeats when) is lost with
// the leadership and learned again; what needs none of that is decided in decide/.
//
// Threads: the control reactor.
// ERRORS: in the responses, with Kafka's codes and words.
// Source: KIP-631, KIP-455 (reassignment), KIP-584 (features), KIP-841 (controlled shutdown), KIP-858
// (directories), KIP-903 (broker epochs in the ISR), KIP-966 (eligible leader replicas).
#pragma once

#include <functional>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/random.h"
#include "broker/controller/broker_heartbeats.h"
#include "broker/controller/decide/decide.h"
#include "broker/controller/demotion_planner.h"
#include "broker/controller/due_work.h"
#include "broker/controller/fast_fence.h"
#include "broker/controller/resting_brokers.h"
#include "broker/controller/stop_reservation.h"
#include "broker/controller/unclean_recovery.h"
#include "broker/metadata/image_builder.h"
#include "broker/metadata/records.h"
#include "broker/metadata/topic_defaults.h"
#include "kafka/error_codes.h"

namespace penstock::metadata {

// What comes of the word that a broker's process has ended.
struct DeadBroker {
  bool is_fenced = false;
  std::string reason{};  // For people.
  DueWork work{};
};

class Controller {
 public:
  Controller(ControllerOptions options, base::Random& random);

  // Takes leadership with everything that is committed.
  void activate(const ImageBuilder& committed, base::MonoTime now);
  void deactivate();
  bool is_active() const { return builder_.has_value(); }

  // --- While active ---------------------------------------------------------------------------------------
  const MetadataImage& image() const { return builder_->image(); }
  base::Result<> replay(const Record& record);
  ImageUpdate publish(kafka::Offset offset, kafka::LeaderEpoch epoch);

  // What a new leader writes first: the bootstrap records when the log is empty, an end to a transaction that
  // the last leader left open.
  Records activation_records(const Records& bootstrap) const;

  template <typename Request>
  Decision<typename Request::Response> decide(const Request& request, const At& /*at*/) {
    return metadata::decide(view(), request);
  }
  // These also change who was heard when.
  Decision<kafka::BrokerRegistrationResponse> decide(const kafka::BrokerRegistrationRequest& request,
                                                     const At& at);
  Decision<kafka::BrokerHeartbeatResponse> decide(const kafka::BrokerHeartbeatRequest& request, const At& at);
  Decision<kafka::UnregisterBrokerResponse> decide(const kafka::UnregisterBrokerRequest& request,
                                                   const At& at);
  // This also keeps the log ends that the request reports.
  Decision<kafka::AlterPartitionResponse> decide(const kafka::AlterPartitionRequest& request, const At& at);

  // Returns whether due_work() should be called because of a health report that was just recorded.
  bool notice(const health::Report& report, base::MonoTime now);
  const Handovers& handovers() const { return handovers_; }

  // Lets `holder` stop the broker, or says why not now.
  StopReservation::Answer reserve_stop(kafka::NodeId broker, std::string holder, base::MonoTime now);
  bool release_stop(kafka::NodeId broker) { return stop_reservation_.release(broker); }
  // Its leaderships go to others that are in sync, as far as there are any; due_work() does it. Why not, for
  // people; nullopt when it rests.
  std::optional<std::string> rest_leaders(kafka::NodeId broker, base::MonoTime now);
  // They come back as after any absence, the first at once. False when it did not rest.
  bool wake_leaders(kafka::NodeId broker, base::MonoTime now);
  bool is_resting(kafka::NodeId broker) const { return resting_.contains(broker); }
  // The process that registered with this epoch has ended, as somebody knows who started it.
  DeadBroker fence_dead(kafka::NodeId broker, kafka::BrokerEpoch epoch, base::MonoTime now);

  // --- What is seen of brokers' processes, also while another node is active ------------------------------
  FastFence& fast_fence() { return fast_fence_; }
  DemotionPlanner& demotions() { return demotions_; }

  // One piece of what time asks for (a silent broker is fenced, leaderships are balanced, leaderless
  // partitions are elected uncleanly where that is allowed); empty when nothing is due. Call again after its
  // records are replayed, and at next_deadline().
  DueWork due_work(const At& at);
  base::MonoTime next_deadline() const;

 private:
  using Concerns = std::function<bool(const Partition&)>;

  const BrokerConfigView& configs() const { return options_.configs ? *options_.configs : default_configs_; }
  ControllerView view() const {
    return {image(),    options_,  configs(),  resting_, demotions_.demoted(), demotions_.on_probation(),
            demotions_, recovery_, handovers_, random_};
  }

  // --- Brokers that go and come back (controller_moves.cc). A large cluster's partitions are changed in
  // pieces of moves_per_turn, each decided on what is there by then: raft and heartbeats come in between.
  static constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();
  // Partitions that a broker is still in.
  struct Leaving {
    kafka::BrokerEpoch epoch{};
    Movement movement{};
    bool is_stop = false;  // It waits for that to stop; else its next incarnation does, to register.
  };
  // Adds what the movement makes of the partitions that it concerns, until there are `most` records. False:
  // there is more to do.
  bool move(const Movement& movement, const Concerns& concerns, Records& records, std::size_t most);
  // False: it is in some ISRs yet, and not fenced.
  bool fence(const BrokerRegistration& broker, Records& records, std::size_t most, bool has_crashed = false);
  void unfence(const BrokerRegistration& broker, Records& records);
  // False: go_on_leaving() does the rest.
  bool leave(kafka::NodeId broker, Leaving leaving, const At& at, Records& records);
  DueWork go_on_leaving(const At& at);
  DueWork elect_leaderless();
  DueWork relieve_resting(base::MonoTime now);
  void balance_soon(base::MonoTime now);
  // What comes of a broker's wish to stop. Returns whether it is fenced.
  bool go_on_stopping(const BrokerRegistration& broker, const At& at, Records& records);

  Refused check_registration(const kafka::BrokerRegistrationRequest& request, base::MonoTime now) const;
  void note_directories(const BrokerRegistration& broker, const kafka::BrokerHeartbeatRequest& request,
                        Records& records);
  bool has_leaderships(kafka::NodeId broker) const;
  DueWork fence_silent_broker(base::MonoTime now);
  DueWork fence_proved(base::MonoTime now);
  bool may_replace(const BrokerRegistration& existing, const kafka::BrokerRegistrationRequest& request,
                   base::MonoTime now) const;
  // `since`: as in Failover. False: as fence(); to be called again when the records are replayed.
  bool fence_lost(const BrokerRegistration& broker, base::MonoTime since, DueWork& work,
                  bool has_crashed = false);
  std::optional<std::string> why_not_spared(kafka::NodeId broker) const;
  bool is_whole_cluster_stopping() const;
  bool must_wait_to_stop(const BrokerRegistration& broker, base::MonoTime now);
  bool awaits_handovers(const BrokerRegistration& broker, base::MonoTime stopping_since, bool only_marked);
  bool must_stop_last(kafka::NodeId broker, base::MonoTime now) const;

  const ControllerOptions options_;
  const TopicDefaults topic_defaults_;
  const BrokerConfigView default_configs_;
  base::Random& random_;
  std::optional<ImageBuilder> builder_;
  BrokerHeartbeats heartbeats_;
  StopReservation stop_reservation_;
  RestingBrokers resting_;
  bool is_relieving_ = false;  // A resting broker or a reassignment may have a leadership to move.
  FastFence fast_fence_;
  DemotionPlanner demotions_;
  mutable Handovers handovers_;
  UncleanRecovery recovery_;
  base::Uuid look_from_{};  // Where move() begins: what lies before it had nothing left a moment ago.
  std::map<kafka::NodeId, Leaving> leaving_;
  std::optional<kafka::NodeId> half_moved_{};  // Has lost leaderships already, and is not fenced yet.
  bool is_electing_ = false;                   // Somebody may lead partitions that have no leader.
  base::MonoTime next_balance_ = base::MonoTime::max();
  base::MonoTime next_unclean_election_ = base::MonoTime::max();
};

}  // namespace penstock::metadata
