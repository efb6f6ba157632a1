#include "broker/mirror/send_buffer_check.h"

#include <gtest/gtest.h>

namespace penstock::mirror::send_buffer_check_test {
namespace {

TEST(SendBufferLimit, IsReportedOnlyIfTheBufferIsTheLimit) {
  constexpr base::Duration kFar = base::milliseconds(70);
  for (const std::optional<std::int64_t> buffer :
       {std::optional<std::int64_t>(102'400), std::optional<std::int64_t>()}) {
    const auto limit = send_buffer_limit(buffer, kFar, 0);
    ASSERT_TRUE(limit);
    EXPECT_EQ(limit->bytes_per_second / 100'000, 23);
    EXPECT_TRUE(limit->warning.contains("socket.send.buffer.bytes=-1"));
    EXPECT_EQ(limit->warning.contains("If it is Apache Kafka"), !buffer);
  }
  EXPECT_FALSE(send_buffer_limit(-1, kFar, 0));
  EXPECT_FALSE(send_buffer_limit(INT64_MAX, kFar, 0));
  EXPECT_FALSE(send_buffer_limit(102'400, base::milliseconds(2), 0));
  EXPECT_FALSE(send_buffer_limit(102'400, base::Duration::zero(), 0));
  EXPECT_FALSE(send_buffer_limit(102'400, kFar, 1'000'000));
}

}  // namespace
}  // namespace penstock::mirror::send_buffer_check_test
