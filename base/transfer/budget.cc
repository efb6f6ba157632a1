#include "base/transfer/budget.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace penstock::transfer {

Budget::Claim::Claim(Budget& budget) : budget_(budget) {
  const std::lock_guard lock(budget_.mutex_);
  entry_ = budget_.entries_.emplace(budget_.entries_.end());
}

Budget::Claim::~Claim() {
  const std::lock_guard lock(budget_.mutex_);
  budget_.claimed_bytes_ -= entry_->held_bytes;
  budget_.entries_.erase(entry_);
}

std::int64_t Budget::Claim::update(std::int64_t wanted_bytes, std::int64_t used_bytes) {
  const std::lock_guard lock(budget_.mutex_);
  entry_->wanted_bytes = wanted_bytes;
  const std::int64_t others = budget_.claimed_bytes_ - entry_->held_bytes;
  const std::int64_t free = std::max<std::int64_t>(budget_.bytes_ - others, 0);
  const std::int64_t granted = std::min({wanted_bytes, budget_.share_bytes(), free});
  entry_->held_bytes = std::max(granted, used_bytes);
  budget_.claimed_bytes_ = others + entry_->held_bytes;
  return granted;
}

std::int64_t Budget::claimed_bytes() const {
  const std::lock_guard lock(mutex_);
  return claimed_bytes_;
}

std::int64_t Budget::share_bytes() const {
  std::vector<std::int64_t> wants;
  wants.reserve(entries_.size());
  for (const Entry& entry : entries_) wants.push_back(entry.wanted_bytes);
  std::ranges::sort(wants);
  std::int64_t left = bytes_;
  std::int64_t count = std::ssize(wants);
  for (const std::int64_t wanted : wants) {
    if (wanted > left / count) return left / count;
    left -= wanted;
    --count;
  }
  return bytes_;
}

}  // namespace penstock::transfer
