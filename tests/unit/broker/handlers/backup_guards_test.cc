#include "broker/handlers/backup_guards.h"

#include <gtest/gtest.h>

#include "tests/unit/base/objects/simulated_calls.h"

namespace penstock::handlers::backup_guards_test {

aio::Task<base::MonoTime> commit_time(BackupGuards& guards, aio::Reactor& reactor) {
  co_await guards.begin_commit(reactor);
  co_return reactor.now();
}

TEST(BackupGuards, ConfirmAHoldOnlyAfterEarlierCommitsHaveEnded) {
  objects::test::SimulatedCalls calls;
  BackupGuards guards;
  const base::MonoTime start = calls.wait(commit_time(guards, calls.reactor));
  guards.hold_commits("token", start, base::seconds(5));
  EXPECT_FALSE(guards.has_drained_commits("token", start));
  guards.end_commit();
  EXPECT_TRUE(guards.has_drained_commits("token", start));
  EXPECT_FALSE(guards.has_drained_commits("other", start));
  EXPECT_FALSE(guards.has_drained_commits("token", start + base::seconds(5)));
}

TEST(BackupGuards, EndAHoldThatIsNeverReleased) {
  objects::test::SimulatedCalls calls;
  BackupGuards guards;
  const base::MonoTime start = calls.reactor.now();
  for (const base::MonoTime seen : {start, start + base::seconds(4)}) {
    guards.hold_commits("token", seen, base::seconds(5));
    guards.hold_compaction("token", seen, base::seconds(5));
  }
  EXPECT_TRUE(guards.is_compaction_held(start + base::seconds(4)));
  EXPECT_FALSE(guards.is_compaction_held(start + base::seconds(5)));
  const base::Duration waited = calls.wait(commit_time(guards, calls.reactor)) - start;
  EXPECT_EQ(waited / base::seconds(1), 5);
}

}  // namespace penstock::handlers::backup_guards_test
