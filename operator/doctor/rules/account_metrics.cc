#include "operator/doctor/rules/account_metrics.h"

namespace penstock::diagnosis {
namespace {

constexpr std::size_t kAccountSamplesMax = 200;

}  // namespace

void AccountMetrics::read(const base::MetricSample& sample) {
  if (!(sample.value > 0)) return;
  const bool is_of_mirror = sample.name == "penstock_mirror_gap";
  if ((is_of_mirror || sample.name == "penstock_restore_gap") && gaps.size() < kAccountSamplesMax)
    gaps.insert({is_of_mirror, sample.label(is_of_mirror ? "mirror" : "backup"), sample.label("state"),
                 sample.label("item")});
  if (sample.name == "penstock_restore_unfinished" && unfinished_topics.size() < kAccountSamplesMax)
    unfinished_topics[sample.label("topic")] = sample.label("backup");
  is_restore_running |= sample.name == "penstock_restore_running";
}

void AccountMetrics::add(const AccountMetrics& other) {
  for (const AccountGap& gap : other.gaps) {
    if (gaps.size() < kAccountSamplesMax) gaps.insert(gap);
  }
  for (const auto& topic : other.unfinished_topics) {
    if (unfinished_topics.size() < kAccountSamplesMax) unfinished_topics.insert(topic);
  }
  is_restore_running |= other.is_restore_running;
}

}  // namespace penstock::diagnosis
