// Who waits for a commit is told once: when it has come, when it took too long, or when the term ends.
#include "broker/coordinator/runtime/commit_queue.h"

#include <gtest/gtest.h>

#include <string>

namespace penstock::coordinator::commit_queue_test {
namespace {

using kafka::ErrorCode;

class FakeWriter final : public RecordWriter {
 public:
  base::Result<kafka::Offset> write(const std::vector<CoordinatorRecord>& records, std::int64_t) override {
    if (failure) return base::fail(*failure, "the log refuses");
    end += static_cast<std::int64_t>(records.size());
    return end - 1;
  }
  Written write_in_transaction(const std::vector<CoordinatorRecord>& records, std::int64_t wall_ms,
                               const BatchProducer&) override {
    return *write(records, wall_ms);
  }
  Written write_marker(const EndMarker&) override {
    ++end;
    return end - 1;
  }

  kafka::Offset end{10};
  std::optional<base::Errc> failure;
};

class Commits : public ::testing::Test {
 protected:
  Commits() { queue.begin(writer.end, writer.end); }
  void write(std::size_t records) { ASSERT_TRUE(queue.append(std::vector<CoordinatorRecord>(records), now)); }
  CommitQueue::Finish say(const std::string& name) {
    return [this, name](ErrorCode error, Now) {
      said.push_back(name + (error == ErrorCode::kNone ? "" : ":" + std::string(kafka::error_name(error))));
    };
  }

  FakeWriter writer;
  CommitQueue queue{writer, base::seconds(5)};
  Now now;
  std::vector<std::string> said;
};

TEST_F(Commits, AreToldInOrderAndOnlyOnce) {
  queue.wait(say("nothing written"), now);
  write(2);
  queue.wait(say("first"), now);
  write(1);
  queue.wait(say("second"), now);
  EXPECT_EQ(queue.awaited_offset(), kafka::Offset(12));
  queue.on_committed(kafka::Offset(11), now);
  EXPECT_EQ(said, std::vector<std::string>{"nothing written"}) << "half of the batch is none of it";
  queue.on_committed(kafka::Offset(13), now);
  queue.on_committed(kafka::Offset(13), now);
  EXPECT_EQ(said, (std::vector<std::string>{"nothing written", "first", "second"}));
  EXPECT_FALSE(queue.awaited_offset());
}

TEST_F(Commits, WhoWaitsTooLongIsToldSo) {
  write(1);
  queue.wait(say("late"), now);
  ASSERT_TRUE(queue.next_deadline());
  now.mono = *queue.next_deadline();
  queue.on_time(now);
  EXPECT_EQ(said, std::vector<std::string>{"late:COORDINATOR_NOT_AVAILABLE"});
  EXPECT_TRUE(queue.awaited_offset()) << "the record may still be committed";
}

TEST_F(Commits, TheEndOfTheTermAnswersEverybody) {
  write(1);
  queue.wait(say("one"), now);
  queue.wait(say("two"), now);
  queue.resign(now);
  EXPECT_EQ(said, (std::vector<std::string>{"one:NOT_COORDINATOR", "two:NOT_COORDINATOR"}));
  EXPECT_FALSE(queue.next_deadline());
}

TEST_F(Commits, WhatIsRefusedIsNotAwaited) {
  writer.failure = base::Errc::kUnavailable;
  const auto written = queue.append(std::vector<CoordinatorRecord>(1), now);
  ASSERT_FALSE(written);
  EXPECT_EQ(write_error(written.error()), ErrorCode::kCoordinatorNotAvailable);
  EXPECT_FALSE(queue.awaited_offset());
}

}  // namespace
}  // namespace penstock::coordinator::commit_queue_test
