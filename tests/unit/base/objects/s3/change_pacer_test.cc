#include "base/objects/s3/change_pacer.h"

#include <gtest/gtest.h>

#include "tests/unit/base/objects/simulated_calls.h"

namespace penstock::objects::s3 {
namespace {

TEST(ChangePacer, DelaysOnlyTheSecondChangeOfAnObject) {
  objects::test::SimulatedCalls calls;
  ChangePacer pacer(calls.reactor);
  const std::vector<std::string> probe = {"probe"};
  const std::vector<std::string> other = {"other"};
  const base::MonoTime allowed = calls.reactor.now() + base::seconds(1);
  pacer.on_changed(probe);
  ASSERT_TRUE(calls.wait(pacer.wait(other, {})));
  EXPECT_LT(calls.reactor.now(), allowed);
  ASSERT_TRUE(calls.wait(pacer.wait(probe, {})));
  EXPECT_GE(calls.reactor.now(), allowed);
}

}  // namespace
}  // namespace penstock::objects::s3
