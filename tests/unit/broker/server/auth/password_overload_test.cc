// Tests more PLAIN password checks than the workers can run.
#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "broker/server/auth/doorkeeper.h"
#include "tests/support/slow_worker.h"

namespace penstock::server::password_overload_test {
namespace {

using Outcome = security::SaslStep::Outcome;
constexpr base::Duration kCheckTime = base::milliseconds(20);

struct UnusedRouter final : net::RequestSink {
  bool is_pipelined(base::ByteSpan /*frame*/) const override { return false; }
  aio::Task<net::Response> handle(net::Session& /*session*/, aio::Reactor& /*reactor*/,
                                  aio::CancelToken /*disconnected*/, net::Frame /*frame*/) override {
    ADD_FAILURE() << "an unauthenticated request was routed";
    co_return net::Response{};
  }
};

struct PasswordOverload : ::testing::TestWithParam<int> {
  aio::Task<> authenticate(std::string host, base::Duration timeout) {
    net::Session session{.peer_host = host, .mechanism = "PLAIN", .is_exchange_bare = true};
    bool is_checked = false;
    session.exchange = [&is_checked](std::string_view) -> security::SaslStep {
      if (is_checked) return {.outcome = Outcome::kDone, .user = "alice"};
      return {.outcome = Outcome::kGoesOn, .slow_work = [&is_checked] { is_checked = true; }};
    };
    aio::CancelSource disconnected;
    reactor.call_after(timeout, [disconnected]() mutable { disconnected.cancel(); });
    const net::Response response = co_await keeper.handle(session, reactor, disconnected.token(), {});
    if (!response.must_close && !disconnected.is_cancelled()) ++accepted[host];
  }

  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};
  testing::SlowWorker worker{reactor, kCheckTime};
  Door door;
  security::ScramUsers users;
  UnusedRouter router;
  Doorkeeper keeper{door,
                    users,
                    [] { return std::make_shared<const security::AclTable>(); },
                    scheduler.random(),
                    router,
                    [this](aio::Reactor::Work work) { worker.submit(std::move(work)); }};
  std::map<std::string, int> accepted;
};

TEST_P(PasswordOverload, CompletesAtCapacityAndServesOtherHosts) {
  constexpr int kCapacity = 1000;
  door.mechanisms.try_emplace("PLAIN");
  for (int tick = 0; tick < kCapacity; ++tick) {
    for (int i = 0; i < GetParam(); ++i) aio::start_detached(authenticate("storm", base::seconds(3)));
    if (tick % 50 == 0) aio::start_detached(authenticate("healthy", base::seconds(1)));
    scheduler.run_for(kCheckTime);
  }
  EXPECT_GT(accepted["storm"], kCapacity * 9 / 10);
  EXPECT_EQ(accepted["healthy"], kCapacity / 50);
  scheduler.run_for(base::seconds(4));
  aio::start_detached(authenticate("later", 2 * kCheckTime));
  scheduler.run_for(base::seconds(60));
  EXPECT_EQ(accepted["later"], 1) << "no checks remain for clients that have left";
}

INSTANTIATE_TEST_SUITE_P(TimesCapacity, PasswordOverload, ::testing::Values(2, 10));

}  // namespace
}  // namespace penstock::server::password_overload_test
