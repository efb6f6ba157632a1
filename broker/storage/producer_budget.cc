#include "broker/storage/producer_budget.h"

#include <algorithm>
#include <utility>

namespace penstock::storage {

bool ProducerBudget::is_exhausted() const { return count() - limit() > std::max(limit(), kHeadroomMin); }

std::size_t ProducerBudget::share_per_log() const {
  constexpr std::size_t kShareMin = 16;
  return std::max(static_cast<std::size_t>(limit()) / std::max<std::size_t>(log_count_, 1), kShareMin);
}

ProducerBudget::Charge::Charge(std::shared_ptr<ProducerBudget> budget) : budget_(std::move(budget)) {}

ProducerBudget::Charge::Charge(Charge&& other) noexcept { *this = std::move(other); }

ProducerBudget::Charge& ProducerBudget::Charge::operator=(Charge&& other) noexcept {
  set(0);
  budget_ = std::move(other.budget_);
  count_ = std::exchange(other.count_, 0);
  return *this;
}

void ProducerBudget::Charge::set(std::size_t count) {
  const std::int64_t before = std::exchange(count_, static_cast<std::int64_t>(count));
  if (budget_) budget_->count_ += count_ - before;
}

}  // namespace penstock::storage
