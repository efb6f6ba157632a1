// Brokers: registration, heartbeats, fencing, unregistration.
#include <algorithm>

#include <fmt/format.h>

#include "broker/controller/broker_records.h"
#include "broker/controller/controller.h"
#include "broker/controller/request_bounds.h"
#include "broker/metadata/features.h"
#include "broker/metadata/logger.h"
#include "broker/metadata/registration_fields.h"

namespace penstock::metadata {

using kafka::ErrorCode;
using kafka::to_wire;

namespace {

// How long a broker that stops waits for a commit.
constexpr base::Duration kLateStop = base::seconds(1);
constexpr base::Duration kLateWhereAllStop = base::milliseconds(500);

// A broker that stops is not held up by a quorum that has lost its majority. Where all stop it goes with what
// is on its disk, as one that found no controller; otherwise it asks again, or somebody else.
Decision<kafka::BrokerHeartbeatResponse>::Late late_answer(kafka::BrokerHeartbeatResponse response,
                                                           bool is_one_of_all) {
  if (is_one_of_all) return {kLateWhereAllStop, std::move(response)};
  response = {};
  response.error_code = to_wire(ErrorCode::kRequestTimedOut);
  return {kLateStop, std::move(response)};
}

}  // namespace

Refused Controller::check_registration(const kafka::BrokerRegistrationRequest& request,
                                       base::MonoTime now) const {
  const kafka::NodeId id(request.broker_id);
  if (request.cluster_id != options_.cluster_id) {
    return {ErrorCode::kInconsistentClusterId,
            fmt::format("Expected cluster ID {}, but got cluster ID {}", options_.cluster_id,
                        quoted_name(request.cluster_id))};
  }
  if (!is_modest(request)) {
    return {
        ErrorCode::kInvalidRegistration,
        "The registration has too many listeners, features or log directories, or a name that is too long."};
  }
  const auto* existing = image().broker(id);
  if (existing != nullptr && existing->incarnation_id != request.incarnation_id &&
      !may_replace(*existing, request, now)) {
    return {ErrorCode::kDuplicateBrokerRegistration, "Another broker is registered with that broker id."};
  }
  if (request.is_migrating_zk_broker) {
    return {ErrorCode::kBrokerIdNotRegistered, "Controller does not support registering ZK brokers."};
  }
  if (auto refused = check_directories(view(), request)) return refused;
  return check_broker_features(view(), request);
}

bool Controller::may_replace(const BrokerRegistration& existing,
                             const kafka::BrokerRegistrationRequest& request, base::MonoTime now) const {
  // The own process holds the lock on its directory: an earlier incarnation of it is gone for certain. Any
  // other that comes in its name has a copy.
  if (existing.id == options_.self && request.incarnation_id == options_.incarnation_id) return true;
  if (existing.id == options_.self && existing.incarnation_id == options_.incarnation_id) return false;
  if (!heartbeats_.has_session(existing.id, now)) return true;
  if (fast_fence_.is_dead(existing.id, existing.epoch)) return true;
  // Only a process that has ended leaves its epoch behind.
  if (existing.epoch.value() == request.previous_broker_epoch) return true;
  // After a new controller has begun, a broker that lives may not have been heard yet, and a copy of its
  // volume has the same directories. But it takes connections; where all were killed together nobody does.
  const auto as_set = [](const auto& list) { return std::set<base::Uuid>(list.begin(), list.end()); };
  return !heartbeats_.was_heard(existing.id) && fast_fence_.is_absent(existing.id, existing.epoch) &&
         as_set(existing.directories) == as_set(request.log_dirs);
}

Decision<kafka::BrokerRegistrationResponse> Controller::decide(
    const kafka::BrokerRegistrationRequest& request, const At& at) {
  Decision<kafka::BrokerRegistrationResponse> decision;
  if (const Refused refused = check_registration(request, at.now)) {
    // The response has no field for the reason.
    log.warn("Rejected the registration of broker {} with {}: {}", request.broker_id,
             kafka::error_name(refused.code), refused.message);
    decision.response.error_code = to_wire(refused.code);
    return decision;
  }
  const kafka::NodeId id(request.broker_id);
  const auto* existing = image().broker(id);
  const bool is_same = existing != nullptr && existing->incarnation_id == request.incarnation_id;
  if (!is_same) {
    // The one who names the epoch of its last registration has stopped cleanly: its logs are whole.
    const bool is_clean = existing != nullptr && existing->epoch.value() == request.previous_broker_epoch;
    Leaving old{.epoch = existing == nullptr ? kafka::kNoBrokerEpoch : existing->epoch};
    (view().is_elr_enabled() && !is_clean ? old.movement.lossy : old.movement.leaving) = request.broker_id;
    if (!leave(id, old, at, decision.records)) {
      // It asks again.
      decision.response.error_code = to_wire(ErrorCode::kRequestTimedOut);
      return decision;
    }
    heartbeats_.begin(id, at.now);  // Nobody takes its place before it is heard.
    resting_.remove(id);            // That was for the stop that it has behind it.
  }
  kafka::RegisterBrokerRecord record;
  record.broker_id = request.broker_id;
  record.incarnation_id = request.incarnation_id;
  record.broker_epoch = is_same ? existing->epoch.value()
                                : at.next_offset.value() + static_cast<std::int64_t>(decision.records.size());
  record.end_points = copy_endpoints<kafka::RegisterBrokerRecord::BrokerEndpoint>(request.listeners);
  record.features = copy_features<kafka::RegisterBrokerRecord::BrokerFeature>(request.features);
  record.rack = request.rack;
  record.fenced = is_same ? existing->is_fenced : true;
  record.in_controlled_shutdown = is_same && existing->in_controlled_shutdown;
  record.log_dirs = request.log_dirs;
  decision.response.broker_epoch = record.broker_epoch;
  decision.records.emplace_back(std::move(record));
  return decision;
}

Decision<kafka::BrokerHeartbeatResponse> Controller::decide(const kafka::BrokerHeartbeatRequest& request,
                                                            const At& at) {
  Decision<kafka::BrokerHeartbeatResponse> decision;
  auto& response = decision.response;
  if (const Refused refused = view().check_broker_epoch(request.broker_id, request.broker_epoch)) {
    response.error_code = to_wire(refused.code);
    return decision;
  }
  const kafka::NodeId id(request.broker_id);
  const BrokerRegistration& broker = *image().broker(id);
  // The registration's own record has the broker epoch for its offset.
  response.is_caught_up = request.current_metadata_offset >= broker.epoch.value();
  bool is_fenced = broker.is_fenced;
  bool is_one_of_all = false;  // That stop: nobody is there to take its leaderships, or to see them go.
  // A broker that has lost a directory leads nothing on it, so that comes first; the next heartbeat does the
  // rest.
  note_directories(broker, request, decision.records);
  if (!decision.records.empty()) {
    response.should_shut_down = is_fenced && request.want_shut_down;
    if (!is_fenced && request.want_shut_down && !broker.in_controlled_shutdown) {
      // What still follows must not come back into an ISR before that.
      auto change = change_of(broker);
      change.in_controlled_shutdown = kInControlledShutdown;
      decision.records.emplace_back(std::move(change));
    }
  } else if (is_fenced) {
    response.should_shut_down = request.want_shut_down;
    is_one_of_all = request.want_shut_down && is_whole_cluster_stopping();
    // A broker sets want_fence only while it starts. Once it is unfenced, such a heartbeat is a delayed one.
    if (!request.want_shut_down && !request.want_fence && response.is_caught_up &&
        !demotions_.is_hung(id, at.now)) {
      unfence(broker, decision.records);
      is_fenced = false;
    }
  } else if (request.want_shut_down && request.offline_log_dirs.empty() &&
             must_wait_to_stop(broker, at.now)) {
    // Its next heartbeat asks again.
  } else if (is_one_of_all = request.want_shut_down && is_whole_cluster_stopping(); is_one_of_all) {
    response.should_shut_down = true;
    is_fenced = fence(broker, decision.records, kAll);
  } else if (request.want_shut_down) {
    response.should_shut_down = is_fenced = go_on_stopping(broker, at, decision.records);
  }
  response.is_fenced = is_fenced;
  if (request.want_shut_down) decision.late = late_answer(response, is_one_of_all);
  if (response.should_shut_down) {
    // It goes by its own wish: its next incarnation has nobody to wait for.
    heartbeats_.forget(id);
    return decision;
  }
  heartbeats_.touch(id, is_fenced, kafka::Offset(request.current_metadata_offset), at.now);
  return decision;
}

void Controller::note_directories(const BrokerRegistration& broker,
                                  const kafka::BrokerHeartbeatRequest& request, Records& records) {
  std::vector<base::Uuid> online;
  std::set<base::Uuid> lost;
  for (const auto& directory : broker.directories) {
    const bool is_offline =
        std::ranges::find(request.offline_log_dirs, directory) != request.offline_log_dirs.end();
    if (is_offline) {
      lost.insert(directory);
    } else {
      online.push_back(directory);
    }
  }
  if (!lost.empty()) {
    const auto concerns = [&](const Partition& p) {
      return is_in_isr_or_elr(p, broker.id) && lost.contains(p.directory_of(broker.id));
    };
    move({.lossy = request.broker_id}, concerns, records, kAll);
    // A change cannot say "none"; a broker that has lost all of them stops by itself.
    if (!online.empty()) {
      auto change = change_of(broker);
      change.log_dirs = std::move(online);
      records.emplace_back(std::move(change));
    }
  }
  if (image().feature_level(kMetadataVersion) < kCordonedDirectoriesLevel) return;
  if (!request.cordoned_log_dirs || request.cordoned_log_dirs->size() > kDirectoriesMax) return;
  const auto as_set = [](const auto& list) { return std::set<base::Uuid>(list.begin(), list.end()); };
  const auto& known = broker.cordoned_directories;
  if (known && as_set(*known) == as_set(*request.cordoned_log_dirs)) return;
  if (!known && request.cordoned_log_dirs->empty()) return;
  auto change = change_of(broker);
  change.cordoned_log_dirs = *request.cordoned_log_dirs;
  records.emplace_back(std::move(change));
}

DueWork Controller::fence_silent_broker(base::MonoTime now) {
  DueWork work;
  while (const auto silent = heartbeats_.find_silent(now)) {
    const base::MonoTime since = heartbeats_.heard_at(*silent);
    const auto* broker = image().broker(*silent);
    if (broker == nullptr || broker->is_fenced) {
      heartbeats_.forget(*silent);
      continue;
    }
    if (fence_lost(*broker, since, work))
      work.reason = fmt::format(
          "Fencing broker {} because its session has timed out: no heartbeat within "
          "broker.session.timeout.ms",
          *silent);
    break;
  }
  return work;
}

Decision<kafka::UnregisterBrokerResponse> Controller::decide(const kafka::UnregisterBrokerRequest& request,
                                                             const At& /*at*/) {
  Decision<kafka::UnregisterBrokerResponse> decision;
  const kafka::NodeId id(request.broker_id);
  const auto* broker = image().broker(id);
  const auto refuse = [&](ErrorCode code, std::string message) {
    decision.records.clear();
    decision.response.error_code = to_wire(code);
    decision.response.error_message = std::move(message);
    return std::move(decision);
  };
  decision.response.error_message.reset();
  if (broker == nullptr) {
    return refuse(ErrorCode::kBrokerIdNotRegistered,
                  fmt::format("Broker ID {} is not currently registered", request.broker_id));
  }
  // Should it ever come back, nobody knows what it still has.
  const auto concerns = [&](const Partition& p) { return is_in_isr_or_elr(p, id); };
  move({.lossy = request.broker_id}, concerns, decision.records, kRecordsPerOperationMax);
  kafka::UnregisterBrokerRecord record;
  record.broker_id = request.broker_id;
  record.broker_epoch = broker->epoch.value();
  decision.records.emplace_back(record);
  if (decision.records.size() > kRecordsPerOperationMax) {
    return refuse(ErrorCode::kPolicyViolation, "Unable to perform excessively large batch operation.");
  }
  heartbeats_.forget(id);
  return decision;
}

}  // namespace penstock::metadata
