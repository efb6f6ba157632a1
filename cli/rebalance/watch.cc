#include "cli/rebalance/watch.h"

#include <unistd.h>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"
#include "cli/framework/progress.h"
#include "cli/framework/words.h"
#include "cli/rebalance/monitor.h"
#include "kafka/client/asking.h"

namespace penstock::cli {

namespace {

constexpr int kStepFailuresMax = 3;
constexpr base::Duration kRebalanceTick = base::milliseconds(100);

class RebalanceDisplay {
 public:
  void notice(const std::string& text) const {
    if (text.empty()) return;
    if (is_terminal_) write_verbatim_to_stderr("\x1b[K");
    fmt::print(stderr, "{}\n", printable(text));
  }

  void show(const RebalanceMonitor::Output& output) {
    notice(output.notice);
    progress_.set(output.bar);
    if (!is_terminal_) notice(output.line);
  }

 private:
  const bool is_terminal_ = ::isatty(STDERR_FILENO) == 1;
  Progress progress_{"starting"};
};

}  // namespace

int RebalanceOutcome::exit_status() const {
  constexpr int kStatuses[] = {0, 1, 2, 3, 130};
  return kStatuses[kind];
}

std::string_view RebalanceOutcome::name() const {
  constexpr std::string_view kNames[] = {"Finished", "Failed", "Planned", "Unfinished", "Interrupted"};
  return kNames[kind];
}

aio::Task<RebalanceOutcome> watch_rebalance(aio::Reactor& reactor, RebalanceLimits limits,
                                            const RebalanceStepper& step) {
  catch_interrupts();
  RebalanceMonitor monitor(limits, reactor.now());
  RebalanceDisplay display;
  for (int failures = 0;;) {
    const base::Result<RebalanceStep> done = co_await step();
    if (done) {
      failures = 0;
      for (const std::string& notice : done->notices) display.notice(notice);
      if (!done->status.is_unfinished()) co_return RebalanceOutcome{.latest = done->status};
      display.show(monitor.observe(done->status, reactor.now()));
    } else {
      if (!view::is_silence(done.error())) ++failures;
      if (failures == kStepFailuresMax || done.error().code() == base::Errc::kPermissionDenied) {
        co_return RebalanceOutcome{RebalanceOutcome::kFailed, "The rebalance failed: " + done.error().what(),
                                   monitor.latest()};
      }
      display.show(monitor.observe_error(done.error(), reactor.now()));
    }
    if (auto limit = monitor.exceeded_limit(reactor.now()))
      co_return RebalanceOutcome{RebalanceOutcome::kUnfinished, *limit + ".", monitor.latest()};
    const base::MonoTime next_step = reactor.now() + (done ? done->pause : RebalanceStep().pause);
    while (reactor.now() < next_step && !is_interrupted())
      (void)co_await aio::sleep_for(reactor, kRebalanceTick);
    if (is_interrupted())
      co_return RebalanceOutcome{RebalanceOutcome::kInterrupted, "Interrupted.", monitor.latest()};
  }
}

}  // namespace penstock::cli
