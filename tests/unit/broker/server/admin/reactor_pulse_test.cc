#include "broker/server/admin/reactor_pulse.h"

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"

namespace penstock::server::reactor_pulse_test {
namespace {

struct World {
  std::string ask() {
    std::string answer = "none yet";
    aio::Gate gate;
    control.post([&] {
      aio::spawn(gate, "ask", [](ReactorPulse& asked, std::string& into) -> aio::Task<> {
        into = co_await asked.ask();
      }(pulse, answer));
    });
    scheduler.run_for(ReactorPulse::kPatience + base::milliseconds(100));
    return answer;
  }

  aio::SimScheduler scheduler{1};
  aio::SimReactor control{scheduler};
  aio::SimReactor first{scheduler};
  aio::SimReactor second{scheduler};
  ReactorPulse pulse{control, {&first, &second}};
};

TEST(ReactorPulseTest, NamesWhoDoesNotAnswerUntilItDoes) {
  World world;
  EXPECT_EQ(world.ask(), "");
  world.second.set_halted(true);
  EXPECT_EQ(world.ask(), "reactor-1");
  EXPECT_EQ(world.ask(), "reactor-1");
  world.first.set_halted(true);
  EXPECT_EQ(world.ask(), "reactor-0, reactor-1");
  world.first.set_halted(false);
  world.second.set_halted(false);
  EXPECT_EQ(world.ask(), "");
}

}  // namespace
}  // namespace penstock::server::reactor_pulse_test
