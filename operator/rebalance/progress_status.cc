#include "operator/rebalance/progress_status.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "operator/doctor/rules/words.h"

namespace penstock::reconcile {

std::string copy_summary(const BalanceProgress& progress) {
  if (!progress.copied_bytes || *progress.copied_bytes + progress.remaining_bytes == 0) return {};
  std::string text = fmt::format("{} of {}", base::bytes_text(*progress.copied_bytes),
                                 base::bytes_text(*progress.copied_bytes + progress.remaining_bytes));
  if (progress.bytes_per_second) text += fmt::format(", {}/s", base::bytes_text(*progress.bytes_per_second));
  if (const auto seconds = progress.remaining_seconds)
    text += fmt::format(", {} left", diagnosis::span_text(std::min(*seconds, INT64_MAX / 1000) * 1000));
  return text;
}

void add_copy_figures(const BalanceProgress& progress, nlohmann::json& fields) {
  if (progress.remaining_seconds) fields["estimatedSeconds"] = *progress.remaining_seconds;
  std::string summary = copy_summary(progress);
  if (summary.empty()) return;
  fields["summary"] = std::move(summary);
  fields["copiedBytes"] = progress.copied_bytes.value_or(0);
  fields["remainingBytes"] = progress.remaining_bytes;
  if (progress.bytes_per_second) fields["bytesPerSecond"] = *progress.bytes_per_second;
  if (progress.required_bytes_per_second)
    fields["requiredBytesPerSecond"] = *progress.required_bytes_per_second;
}

std::string cancellation_text(const BalanceProgress& progress) {
  const auto& [key, why] = progress.cancelled.front();
  const std::size_t others = progress.cancelled.size() - 1;
  return fmt::format("Cancelled the reassignment of {}-{} because {}{}", key.first, key.second, why,
                     others > 0 ? fmt::format(", and {} more", others) : "");
}

}  // namespace penstock::reconcile
