#include "broker/mirror/source_session.h"

#include <gtest/gtest.h>

#include "kafka/error_codes.h"

namespace penstock::mirror::source_session_test {
namespace {

using Outcome = SourceSession::Outcome;

// Requests one partition for each offset, and returns how many of them the request names.
std::size_t named(SourceSession& session, const std::vector<std::int64_t>& offsets) {
  kafka::FetchRequest request;
  auto& partitions = request.topics.emplace_back().partitions;
  for (const std::int64_t offset : offsets)
    partitions.push_back({.partition = static_cast<std::int32_t>(partitions.size()), .fetch_offset = offset});
  session.shorten(request);
  return request.topics.empty() ? 0 : request.topics.front().partitions.size();
}

TEST(MirrorSession, NamesOnlyThePartitionsThatHaveChanged) {
  SourceSession session;
  EXPECT_EQ(named(session, {1, 2, 3}), 3U);
  EXPECT_EQ(session.on_response({.session_id = 7}), Outcome::kComplete);
  EXPECT_EQ(named(session, {1, 2, 3}), 0U);
  EXPECT_EQ(session.on_response({.session_id = 7}), Outcome::kChanges);
  EXPECT_EQ(named(session, {1, 5, 3}), 1U);
  EXPECT_EQ(session.on_response({.throttle_time_ms = 100, .session_id = 7}), Outcome::kComplete);
  EXPECT_EQ(named(session, {1, 5}), 2U);
}

TEST(MirrorSession, StartsOverWhenTheSourceHasNone) {
  SourceSession session;
  named(session, {1, 2});
  EXPECT_EQ(session.on_response({}), Outcome::kComplete);
  EXPECT_EQ(named(session, {1, 2}), 2U);
  EXPECT_EQ(session.on_response({.session_id = 7}), Outcome::kComplete);
  named(session, {1, 2});
  EXPECT_EQ(session.on_response({.error_code = kafka::to_wire(kafka::ErrorCode::kFetchSessionIdNotFound)}),
            Outcome::kLost);
  EXPECT_EQ(named(session, {1, 2}), 2U);
}

}  // namespace
}  // namespace penstock::mirror::source_session_test
