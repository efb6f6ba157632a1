#include "broker/health/quorum_contact.h"

#include <algorithm>

namespace penstock::health {

void QuorumContact::set_voters(const std::vector<kafka::Endpoint>& others, std::size_t needed,
                               base::MonoTime now) {
  needed_ = needed;
  std::erase_if(voters_, [&](const auto& entry) { return std::ranges::count(others, entry.first) == 0; });
  for (const kafka::Endpoint& endpoint : others)
    voters_.try_emplace(endpoint, Voter{.confirmed_at = now, .heard_at = now});
}

void QuorumContact::set_applied(kafka::Offset offset) {
  applied_ = offset;
  for (auto& [endpoint, voter] : voters_) {
    if (!voter.unapplied || voter.unapplied->metadata_offset > applied_) continue;
    voter.confirmed_at = voter.unapplied->sent_at;
    voter.unapplied.reset();
  }
}

void QuorumContact::on_response(const kafka::Endpoint& voter, base::MonoTime sent_at,
                                kafka::Offset metadata_offset, base::MonoTime now) {
  const auto found = voters_.find(voter);
  if (found == voters_.end()) return;
  found->second.is_refusing = false;
  if (metadata_offset <= applied_) {
    found->second.confirmed_at = sent_at;
    found->second.unapplied.reset();
  } else if (!found->second.unapplied) {
    found->second.unapplied = {sent_at, metadata_offset};
  }
  found->second.heard_at = now;
}

void QuorumContact::on_ignored(const kafka::Endpoint& voter) {
  on_response(voter, base::MonoTime::max(), kafka::kNoOffset, base::MonoTime::max());
  on_marks(voter, INT64_MAX);
}

void QuorumContact::on_marks(const kafka::Endpoint& voter, std::int64_t version) {
  if (const auto found = voters_.find(voter); found != voters_.end()) found->second.marks_version = version;
}

void QuorumContact::on_failure(const kafka::Endpoint& voter, bool is_refused) {
  if (const auto found = voters_.find(voter); found != voters_.end()) found->second.is_refusing = is_refused;
}

template <typename Value>
Value QuorumContact::of_majority(Value Voter::* field) const {
  std::vector<Value> values;
  values.reserve(voters_.size());
  for (const auto& [endpoint, voter] : voters_) values.push_back(voter.*field);
  std::ranges::sort(values);
  return values[values.size() - needed_];
}

std::int64_t QuorumContact::confirmed_marks() const {
  if (needed_ == 0) return INT64_MAX;
  return needed_ > voters_.size() ? -1 : of_majority(&Voter::marks_version);
}

base::MonoTime QuorumContact::confirmed_at(base::MonoTime now) const {
  if (needed_ == 0) return now;
  if (needed_ > voters_.size()) return base::MonoTime::max();
  return of_majority(&Voter::confirmed_at);
}

bool QuorumContact::is_cut_off(base::MonoTime since) const {
  const auto heard =
      std::ranges::count_if(voters_, [since](const auto& entry) { return entry.second.heard_at >= since; });
  const auto may_run =
      std::ranges::count_if(voters_, [](const auto& entry) { return !entry.second.is_refusing; });
  return static_cast<std::size_t>(heard) < needed_ && static_cast<std::size_t>(may_run) >= needed_;
}

}  // namespace penstock::health
