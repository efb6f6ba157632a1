// What the controller's decisions look at, and what they give.
//
// Lifetime: a view, and a PartitionChange that it began, end with the next replay.
// Threads: the control reactor.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/random.h"
#include "broker/controller/handovers.h"
#include "broker/controller/partition_change.h"
#include "broker/controller/refusals.h"
#include "broker/controller/resting_brokers.h"
#include "broker/controller/stop_reservation.h"
#include "broker/health/demotion.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/image.h"
#include "broker/metadata/records.h"

namespace penstock::metadata {

// No request writes more than this, as with Kafka: it is one batch, which is committed as a whole, must fit
// into every replica's fetch, and costs the control reactor its time. What would need more is refused
// altogether.
inline constexpr std::size_t kRecordsPerOperationMax = 10'000;
inline constexpr std::size_t kBytesPerOperationMax = 8 << 20;
inline constexpr std::int32_t kProducerIdBlock = 1000;
// Leaders moved in one round of balancing; partitions that one turn changes when a broker goes or comes back.
inline constexpr std::size_t kElectionsPerRound = 1000;

// Whether they are within both bounds of one operation.
bool fit_one_operation(const Records& records);

struct ControllerOptions {
  kafka::NodeId self{};
  base::Uuid incarnation_id{};  // Of the broker in this process, as it registers.
  std::string cluster_id;
  base::Duration session_timeout = base::seconds(9);
  std::int32_t default_partitions = 1;
  std::int16_t default_replication_factor = 1;
  bool is_topic_deletion_enabled = true;
  // How often leaderships go back to the preferred replicas; empty when they do not by themselves.
  std::optional<base::Duration> leader_balance_interval{};
  base::Duration unclean_election_interval = base::seconds(300);
  // If this is zero, unclean elections do not wait for the replicas to report their logs.
  base::Duration unclean_recovery_timeout{};
  // How long a broker that is told to stop waits for others to be back.
  base::Duration stop_wait_max{};
  // Called to grant a stop or change kraft.version; without it no voters are known.
  std::function<QuorumStanding()> quorum{};
  std::size_t moves_per_turn = kElectionsPerRound;
  // What is in effect for a topic; outlives the controller. Without one Kafka's defaults count.
  const BrokerConfigView* configs = nullptr;
};

template <typename Response>
struct Decision {
  Response response{};
  Records records{};
  // What is answered when that much time has passed and they are not committed; without it the answer waits.
  struct Late {
    base::Duration after{};
    Response response{};
  };
  std::optional<Late> late{};
  // The quorum's control records for kraft.version 1 must be appended before `records`.
  bool upgrades_kraft_version = false;
  // Until the request is this old, discard this decision and repeat it.
  base::Duration handover_wait{};

  // The broker's other elections and reassignments wait behind this one, and the response must precede the
  // timeout.
  void await_handovers(std::int32_t timeout_ms) {
    handover_wait = base::milliseconds(std::clamp(timeout_ms / 4 * 3, 800, 15'000));
  }
};

// Brokers whose standing changes with the decision that is being made.
struct Movement {
  std::optional<std::int32_t> leaving{};   // Leaves the ISRs and leads nothing.
  std::optional<std::int32_t> arriving{};  // May lead, although the image still says that it is fenced.
  std::optional<std::int32_t> lossy{};     // As leaving, and is not eligible either.
  bool has_crashed = false;                // The crash of `leaving` is proved, so no election waits for it.
  bool is_clean = false;                   // Elects nobody uncleanly, whatever the configs allow.
};

// What the configs of a topic say about elections.
struct TopicRules {
  std::int32_t min_isr = 1;
  bool is_unclean_allowed = false;

  // A faulty broker stays in an ISR of this size, and may join a smaller one.
  std::int32_t isr_size_to_keep() const { return std::max(min_isr, health::kDemotionIsrMin); }
};

class DemotionPlanner;
class UncleanRecovery;

struct ControllerView {
  const MetadataImage& image;  // With what is decided and not committed yet.
  const ControllerOptions& options;
  const BrokerConfigView& configs;
  const RestingBrokers& resting;
  const health::Causes& demoted;
  const health::BrokerIds& on_probation;
  const DemotionPlanner& demotions;
  const UncleanRecovery& recovery;
  Handovers& handovers;  // Decisions request the handovers that they wait for.
  base::Random& random;  // For new ids, and where placement begins.

  // Visits the topics with recent traffic, and then the others as MetadataImage::for_each_topic_from() does.
  bool for_each_topic_busy_first(const base::Uuid& first,
                                 const std::function<bool(const Topic&)>& visit) const;
  bool is_elr_enabled() const;
  TopicRules rules_of(const std::string& topic) const;
  // The same for many topics; `defaults` is rules_of(""), the rules of those without configs.
  TopicRules rules_of(const Topic& topic, const TopicRules& defaults) const;
  bool is_active(std::int32_t broker) const;
  bool is_demoted(std::int32_t broker) const { return demoted.contains(kafka::NodeId(broker)); }
  bool is_faulty(std::int32_t broker) const {
    return is_demoted(broker) && !on_probation.contains(kafka::NodeId(broker));
  }
  // Whether the directory of the replica is online, as far as its broker has said.
  bool may_host_leader(std::int32_t broker, const Partition& partition) const;
  base::Uuid default_directory(std::int32_t broker) const;
  PartitionChange start_change(const Topic& topic, const TopicRules& rules, std::int32_t index,
                               const Partition& partition, const Movement& movement = {}) const;
  Refused check_broker_epoch(std::int32_t broker, std::int64_t epoch) const;
};

}  // namespace penstock::metadata
