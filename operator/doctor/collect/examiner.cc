#include "operator/doctor/collect/examiner.h"

#include <algorithm>

#include "base/aio/sleep.h"
#include "operator/doctor/collect/look.h"
#include "operator/doctor/rules/diagnose.h"
#include "operator/doctor/rules/words.h"

namespace penstock::examination {
namespace {

using diagnosis::Facts;
using diagnosis::Report;

// Between the looks of watch(). Rates are measured over at least so long.
constexpr base::Duration kPause = base::seconds(2);

bool is_critical(const Report& report) {
  return std::ranges::count(report.findings, diagnosis::Severity::kCritical, &diagnosis::Finding::severity) >
         0;
}

}  // namespace

aio::Task<Facts> Examiner::look(Target target, aio::CancelToken cancel) {
  Look look(reactor_, kafka_, plain_, options_);
  Facts now = co_await look.take(std::move(target), last_, std::move(cancel));
  co_return std::exchange(last_, std::move(now));
}

aio::Task<Report> Examiner::examine(Target target, aio::CancelToken cancel) {
  const Facts before = co_await look(std::move(target), std::move(cancel));
  co_return diagnosis::diagnose(before, last_);
}

aio::Task<Report> Examiner::watch(NextTarget target, Waiting on_wait) {
  (void)co_await look(co_await target(last_.cluster_id), {});
  if (!last_.is_reached && !last_.resource) co_return diagnosis::diagnose(last_, last_);
  // By its id it may have turned out to be a KafkaCluster.
  if (!last_.resource) {
    Target known = co_await target(last_.cluster_id);
    if (known.resource) (void)co_await look(std::move(known), {});
  }
  const Facts first = last_;
  while (true) {
    (void)co_await aio::sleep_for(reactor_, std::min(kPause, options_.patience));
    (void)co_await look(co_await target(last_.cluster_id), {});
    Report report = diagnosis::diagnose(first, last_);
    const std::vector<std::string> open = diagnosis::undecided(last_, first.wall_ms);
    if (open.empty()) co_return report;
    if (is_critical(report)) {
      report.unseen.push_back(
          {diagnosis::printable(diagnosis::some_of(open)),
           "no progress so far, but the check ended early in order to report the critical findings"});
      co_return report;
    }
    on_wait(open);
  }
}

}  // namespace penstock::examination
