#include "base/identity/credential_cache.h"

#include <gtest/gtest.h>

#include "base/aio/sleep.h"
#include "tests/unit/base/objects/simulated_calls.h"

namespace penstock::identity::credential_cache_test {
namespace {

using std::chrono::minutes;

class CachedCredentials : public ::testing::Test, protected objects::test::SimulatedCalls {
 protected:
  // Each fetch takes a second, and its key's ID is the number of the fetch.
  aio::Task<base::Result<Credentials>> fetch(aio::CancelToken cancel) {
    Credentials credentials{{std::to_string(++fetches_), {"secret"}}};
    if (!co_await aio::sleep_for(reactor, base::seconds(1), cancel))
      co_return base::fail(base::Errc::kCancelled, "cancelled");
    if (is_down_) co_return base::fail(base::Errc::kUnavailable, "down");
    if (lifetime_) credentials.expires_ms = reactor.wall_ms() + lifetime_->count();
    co_return credentials;
  }
  static std::string id_of(const base::Result<Credentials>& key) {
    return key ? key->key.id : key.error().what();
  }
  std::string id_after(base::Duration time) {
    scheduler.run_for(time);
    return id_of(wait(cache_.get({})));
  }

  int fetches_ = 0;
  bool is_down_ = false;
  std::optional<base::milliseconds> lifetime_ = minutes(60);
  CredentialCache cache_{reactor, base::Logger("objects"),
                         [this](aio::CancelToken cancel) { return fetch(std::move(cancel)); }};
};

TEST_F(CachedCredentials, RefreshesBeforeTheExpiration) {
  EXPECT_EQ(id_after({}), "1");
  EXPECT_EQ(id_after(minutes(44)), "1");
  lifetime_ = minutes(10);
  EXPECT_EQ(id_after(minutes(2)), "2");
  EXPECT_EQ(id_after(minutes(4)), "2");
  lifetime_.reset();
  EXPECT_EQ(id_after(minutes(2)), "3");
  EXPECT_EQ(id_after(base::seconds(50)), "3");
  EXPECT_EQ(id_after(base::seconds(20)), "4");
}

TEST_F(CachedCredentials, KeepsTheOldKeyUntilItExpires) {
  EXPECT_EQ(id_after({}), "1");
  is_down_ = true;
  EXPECT_EQ(id_after(minutes(50)), "1");
  EXPECT_EQ(id_after(base::seconds(5)), "1");
  EXPECT_EQ(fetches_, 2);
  EXPECT_EQ(id_after(minutes(10)), "down");
  is_down_ = false;
  EXPECT_EQ(id_after({}), "4");
}

TEST_F(CachedCredentials, OverlappingCallsShareOneFetch) {
  for (const bool is_down : {true, false}) {
    is_down_ = is_down;
    const auto calls = {start(cache_.get({})), start(cache_.get({})), start(cache_.get({}))};
    scheduler.run_for(base::seconds(5));
    for (const auto& call : calls) EXPECT_EQ(id_of(call->value()), is_down ? "down" : "2");
  }
}

TEST_F(CachedCredentials, ACancellationEndsOnlyItsOwnCall) {
  aio::CancelSource source;
  const auto fetching = start(cache_.get(source.token()));
  const auto waiting = start(cache_.get(source.token()));
  const auto other = start(cache_.get({}));
  reactor.call_after(base::milliseconds(100), [&] { source.cancel(); });
  scheduler.run_for(base::seconds(5));
  EXPECT_EQ(id_of(fetching->value()), "cancelled");
  EXPECT_EQ(id_of(waiting->value()), "cancelled");
  EXPECT_EQ(id_of(other->value()), "2");
}

TEST_F(CachedCredentials, ReplacesARejectedKeyAtALimitedRate) {
  EXPECT_EQ(id_after({}), "1");
  cache_.reject({{"1", {"secret"}}});
  EXPECT_EQ(id_after({}), "2");
  cache_.reject({{"2", {"secret"}}});
  EXPECT_EQ(id_after(base::seconds(10)), "2");
  cache_.reject({{"1", {"secret"}}});
  EXPECT_EQ(id_after({}), "2");
  cache_.reject({{"2", {"secret"}}});
  EXPECT_EQ(id_after({}), "3");
}

}  // namespace
}  // namespace penstock::identity::credential_cache_test
