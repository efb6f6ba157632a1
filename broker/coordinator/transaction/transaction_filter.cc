#include "broker/coordinator/transaction/transaction_filter.h"

#include <fmt/core.h>

namespace penstock::coordinator {

base::Result<std::shared_ptr<const TransactionFilter>> TransactionFilter::make(
    const kafka::ListTransactionsRequest& request) {
  std::shared_ptr<TransactionFilter> filter(new TransactionFilter);
  filter->producer_ids_ = {request.producer_id_filters.begin(), request.producer_id_filters.end()};
  filter->duration_ms_ = request.duration_filter;
  filter->has_states_ = !request.state_filters.empty();
  for (const std::string& name : request.state_filters) {
    if (const auto status = find_status(name)) {
      filter->states_.insert(*status);
    } else if (name != "Dead" && name != "PrepareEpochFence") {  // Kafka's, and never seen.
      filter->unknown_states_.push_back(name);
    }
  }
  const std::string pattern = request.transactional_id_pattern.value_or("");
  if (pattern.empty()) return filter;
  if (pattern.size() > kPatternBytesMax)
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("transactional ID pattern of {} bytes is too long", pattern.size()));
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kPatternMemoryMax);
  filter->pattern_ = std::make_unique<const RE2>(pattern, options);
  if (!filter->pattern_->ok())
    return base::fail(base::Errc::kInvalidArgument, fmt::format("invalid transactional ID pattern '{}': {}",
                                                                pattern, filter->pattern_->error()));
  return filter;
}

bool TransactionFilter::matches(const std::string& transactional_id, const Transaction& transaction,
                                std::int64_t now_ms) const {
  if (!producer_ids_.empty() && !producer_ids_.contains(transaction.producer_id.value())) return false;
  if (has_states_ && !states_.contains(transaction.status)) return false;
  if (duration_ms_ >= 0 && now_ms - transaction.started_ms <= duration_ms_) return false;
  return pattern_ == nullptr || RE2::FullMatch(transactional_id, *pattern_);
}

}  // namespace penstock::coordinator
