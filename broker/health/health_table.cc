#include "broker/health/health_table.h"

#include <algorithm>
#include <cstddef>

namespace penstock::health {

namespace {

constexpr base::Duration kReportLifetime = 3 * kReportInterval;
// A voter receives its own report at every interval, so a longer gap means that it was paused itself.
constexpr base::Duration kOwnPauseMin = 2 * kReportInterval;
// A node is faulty only if its measurement is this many times the recent peak of its peers.
constexpr int kPeerFactor = 4;
constexpr base::Duration kNoticeableWriteLatency = base::milliseconds(10);
// After a network outage, the last connection recovers up to this much later than the first.
constexpr base::Duration kReconnectTime = base::seconds(2);

// Returns whether a wait of `duration` that lasts until now began after the recovery from an outage.
bool is_after_outage(const std::optional<base::MonoTime>& outage_at, base::Duration duration,
                     base::MonoTime now) {
  return !outage_at || now - *outage_at >= kReconnectTime + duration;
}

bool is_registered(kafka::NodeId node, const base::Uuid& incarnation, const metadata::MetadataImage& image) {
  const metadata::BrokerRegistration* broker = image.broker(node);
  if (broker != nullptr && broker->incarnation_id == incarnation) return true;
  const auto controller = image.controllers().find(node);
  return controller != image.controllers().end() && controller->second->incarnation_id == incarnation;
}

base::Duration wait_for(const std::vector<BrokerWait>& waits, kafka::NodeId broker) {
  const auto found = std::ranges::find(waits, broker.value(), &BrokerWait::broker_id);
  return base::milliseconds(found == waits.end() ? 0 : found->ms);
}

}  // namespace

bool HealthTable::record(const Report& report, const metadata::MetadataImage& image, base::MonoTime now) {
  const kafka::NodeId id(report.node_id);
  if (!is_registered(id, report.incarnation_id, image)) return false;
  if (!recorded_at_ || now - *recorded_at_ > kOwnPauseMin) listening_since_ = now;
  recorded_at_ = now;
  if (nodes_[id].report.incarnation_id != report.incarnation_id) {
    std::erase_if(nodes_, [&](const auto& entry) {
      return !is_registered(entry.first, entry.second.report.incarnation_id, image);
    });
    for (auto next = busy_topics_of_.begin(); next != busy_topics_of_.end();) {
      if (const kafka::NodeId broker = next++->first; image.broker(broker) == nullptr)
        set_busy_topics(broker, {});
    }
  }
  Node& node = nodes_[id];
  if (node.report.node_id >= 0 && now - node.heard_at > kOwnPauseMin) node.unheard_at = now;
  for (const BrokerWait& heard : report.heard_leaders) {
    if (const auto leader = nodes_.find(kafka::NodeId(heard.broker_id)); leader != nodes_.end())
      leader->second.progress_at = std::max(leader->second.progress_at, now - base::milliseconds(heard.ms));
  }
  if (id != self_) {
    if (other_heard_at_ && now - *other_heard_at_ > kOwnPauseMin) cut_off_at_ = now;
    other_heard_at_ = now;
  }
  marks_.record(report, image);
  if (!report.busy_topics.empty() && report.busy_topics.size() <= kBusyTopicsMax)
    set_busy_topics(id, report.busy_topics);
  if (node.report.node_id >= 0) node.previous_heard_at = node.heard_at;
  node.report = report;
  node.report.marks = {};
  node.report.busy_topics = {};
  node.heard_at = now;
  node.stalls.add(base::milliseconds(report.reactor_stall_ms), now);
  node.disk_waits.add(base::milliseconds(report.disk_wait_ms), now);
  if (report.write_latency_ms >= 0)
    node.write_latencies.add(base::milliseconds(report.write_latency_ms), now);
  return true;
}

void HealthTable::set_busy_topics(kafka::NodeId node, std::vector<base::Uuid> topics) {
  for (const base::Uuid& topic : topics) ++busy_topics_[topic];
  if (const auto previous = busy_topics_of_.extract(node)) {
    for (const base::Uuid& topic : previous.mapped()) {
      if (--busy_topics_.at(topic) == 0) busy_topics_.erase(topic);
    }
  }
  if (!topics.empty()) busy_topics_of_.emplace(node, std::move(topics));
}

// A node sends a report only after the previous one has ended.
bool HealthTable::has_report_from_after(kafka::NodeId node, base::MonoTime time) const {
  const auto found = nodes_.find(node);
  return found != nodes_.end() && found->second.previous_heard_at > time;
}

const HealthTable::Node* HealthTable::recent(kafka::NodeId node, base::MonoTime now) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() || now - found->second.heard_at > kReportLifetime ? nullptr : &found->second;
}

bool HealthTable::is_reporting(kafka::NodeId node, base::MonoTime now) const {
  return recent(node, now) != nullptr;
}

base::Duration HealthTable::stall_of(kafka::NodeId node, base::MonoTime now) const {
  const Node* found = recent(node, now);
  return base::milliseconds(found == nullptr ? 0 : found->report.reactor_stall_ms);
}

bool HealthTable::is_disk_full(kafka::NodeId node, base::MonoTime now) const {
  const Node* found = recent(node, now);
  return found != nullptr && found->report.is_disk_full;
}

bool HealthTable::has_reported(const metadata::BrokerRegistration& broker) const {
  const auto found = nodes_.find(broker.id);
  return found != nodes_.end() && found->second.report.incarnation_id == broker.incarnation_id;
}

bool HealthTable::supports_handover(const metadata::BrokerRegistration& broker) const {
  return has_reported(broker) && nodes_.at(broker.id).report.can_hand_over;
}

bool HealthTable::has_all_brokers(const metadata::MetadataImage& image) const {
  return std::ranges::all_of(image.brokers(), [this](const auto& entry) {
    return !entry.second->is_active() || has_reported(*entry.second);
  });
}

base::Duration HealthTable::listening_time(base::MonoTime now) const {
  return !recorded_at_ || now - *recorded_at_ > kOwnPauseMin ? base::Duration() : now - listening_since_;
}

base::Duration HealthTable::silence_of(kafka::NodeId node, base::MonoTime now) const {
  const auto found = nodes_.find(node);
  if (node == self_ || found == nodes_.end()) return {};
  return std::min(now - found->second.heard_at, listening_time(now));
}

std::vector<BrokerWait> HealthTable::silent_brokers(const metadata::MetadataImage& image,
                                                    base::MonoTime now) const {
  std::vector<BrokerWait> silent;
  for (const auto& [id, broker] : image.brokers()) {
    const base::Duration silence = silence_of(id, now);
    if (broker->is_active() && has_reported(*broker) && silence >= kReportedWaitMin)
      silent.push_back({.broker_id = id.value(),
                        .ms = to_ms(silence),
                        .marks_version = marks_.versions_of(*broker).newest});
  }
  return silent;
}

bool HealthTable::is_silent(kafka::NodeId broker, const std::vector<kafka::NodeId>& voters,
                            const Limits& limits, base::MonoTime now) const {
  if (silence_of(broker, now) < limits.silence) return false;
  // A full link can delay its reports. The last report precedes a real failure by up to one interval.
  if (nodes_.at(broker).progress_at > now - (limits.silence - kReportInterval)) return false;
  const bool hears_others = other_heard_at_ && now - *other_heard_at_ <= kOwnPauseMin;
  if (!hears_others || !is_after_outage(cut_off_at_, limits.silence, now)) return false;
  const auto agreeing = std::ranges::count_if(voters, [&](kafka::NodeId voter) {
    const Node* node = recent(voter, now);
    return voter == self_ || (node != nullptr && is_after_outage(node->unheard_at, limits.silence, now) &&
                              wait_for(node->report.silent_brokers, broker) >= limits.silence);
  });
  return 2 * agreeing > std::ssize(voters);
}

bool HealthTable::exceeds_peers(base::Duration value, RecentValues Node::* values, kafka::NodeId node,
                                const std::vector<kafka::NodeId>& peers, base::MonoTime now) const {
  std::size_t others = 0;
  std::size_t healthier = 0;
  for (const kafka::NodeId id : peers) {
    if (id == node) continue;
    ++others;
    const Node* peer = recent(id, now);
    if (peer != nullptr && kPeerFactor * (peer->*values).peak(now) <= value) ++healthier;
  }
  return healthier > 0 && 2 * healthier >= others;
}

std::optional<Cause> HealthTable::own_fault(kafka::NodeId node, const std::vector<kafka::NodeId>& peers,
                                            const Limits& limits, base::MonoTime now) const {
  const Node* own = recent(node, now);
  if (own == nullptr) return std::nullopt;
  const auto is_faulty = [&](base::Duration value, base::Duration limit, RecentValues Node::* values) {
    return value >= limit && exceeds_peers(value, values, node, peers, now);
  };
  const base::Duration stall = base::milliseconds(own->report.reactor_stall_ms);
  const base::Duration disk_wait = base::milliseconds(own->report.disk_wait_ms);
  const bool is_stalled = is_faulty(stall, limits.stall, &Node::stalls);
  if (is_stalled && 2 * disk_wait >= stall) return Cause::kDiskHung;
  if (is_faulty(disk_wait, limits.disk_wait, &Node::disk_waits)) return Cause::kDiskHung;
  // Many slow writes in a row also block a reactor, so this more specific cause comes first.
  if (is_faulty(own->write_latencies.sustained(now), limits.write_latency, &Node::write_latencies))
    return Cause::kDiskSlow;
  // If all disks are slow, the broker with the most writes stalls first.
  const base::Duration write_latency = own->write_latencies.peak(now);
  const bool are_all_disks_slow = write_latency >= kNoticeableWriteLatency &&
                                  !exceeds_peers(write_latency, &Node::write_latencies, node, peers, now);
  return is_stalled && !are_all_disks_slow ? std::optional(Cause::kReactorStalled) : std::nullopt;
}

std::vector<kafka::NodeId> HealthTable::unreachable_leaders(const Limits& limits, base::MonoTime now) const {
  const base::Duration timeout = 2 * limits.stall;
  // If this voter was paused, so may the whole machine have been, with the followers on it.
  if (listening_time(now) < timeout) return {};
  std::map<kafka::NodeId, std::vector<kafka::NodeId>> followers_of;
  for (const auto& [id, node] : nodes_) {
    if (!is_reporting(id, now) || !is_after_outage(node.unheard_at, timeout, now)) continue;
    for (const std::int32_t leader : node.report.unreached_brokers) {
      if (wait_for(node.report.unreachable_leaders, kafka::NodeId(leader)) >= timeout)
        followers_of[kafka::NodeId(leader)].push_back(id);
    }
  }
  std::vector<kafka::NodeId> unreachable;
  for (const auto& [leader, followers] : followers_of) {
    const auto credible = std::ranges::count_if(followers, [&](kafka::NodeId follower) {
      const auto own = followers_of.find(follower);
      return own == followers_of.end() || own->second.size() < followers.size();
    });
    const Node* accused = recent(leader, now);
    if (credible >= 2 && accused != nullptr && is_after_outage(accused->unheard_at, timeout, now))
      unreachable.push_back(leader);
  }
  return unreachable;
}

bool HealthTable::is_reachable(kafka::NodeId broker, const metadata::MetadataImage& image,
                               base::MonoTime now) const {
  return std::ranges::none_of(image.brokers(), [&](const auto& entry) {
    const Node* node = recent(entry.first, now);
    return node != nullptr && entry.second->is_active() &&
           std::ranges::count(node->report.unreached_brokers, broker.value()) > 0;
  });
}

}  // namespace penstock::health
