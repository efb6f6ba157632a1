#include "broker/health/stall_monitor.h"

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "broker/health/report.h"

namespace penstock::health {
namespace stall_monitor_test {

class Stalls : public ::testing::Test {
 protected:
  Stalls() {
    monitor_.watch(watched_, [this] { return [this] { ++probes_; }; });
  }
  base::Duration stall_after(base::Duration time) {
    monitor_.probe();
    scheduler_.run_for(time);
    return monitor_.longest_stall();
  }

  aio::SimScheduler scheduler_{1};
  aio::SimReactor home_{scheduler_};
  aio::SimReactor watched_{scheduler_};
  StallMonitor monitor_{home_};
  int probes_ = 0;
};

TEST_F(Stalls, GrowWhileAReactorIsBlockedWithOneProbePending) {
  EXPECT_EQ(stall_after(kReportInterval), base::Duration());
  watched_.set_halted(true);
  for (int i = 1; i <= 5; ++i) EXPECT_EQ(stall_after(kReportInterval), i * kReportInterval);
  watched_.set_halted(false);
  EXPECT_EQ(stall_after(kReportInterval), base::Duration());
  EXPECT_EQ(probes_, 2);
}

TEST_F(Stalls, ExcludeAPauseOfTheWholeProcess) {
  watched_.set_halted(true);
  EXPECT_EQ(stall_after(base::seconds(60)), kReportInterval);
}

}  // namespace stall_monitor_test
}  // namespace penstock::health
