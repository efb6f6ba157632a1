// How long the broker looks for a controller on behalf of a request.
#include "broker/node/controller_router.h"

#include <optional>

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "kafka/error_codes.h"

namespace penstock::metadata::controller_router_test {
namespace {

aio::Task<> create_topic(ControllerRouter& router, aio::Reactor& home, std::int32_t timeout_ms,
                         std::optional<std::int16_t>& error) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = timeout_ms;
  request.topics.emplace_back().name = "orders";
  const auto response = co_await router.ask(home, std::move(request));
  error = response.topics.at(0).error_code;
}

TEST(ControllerRouter, GivesUpWhenTheRequestDoes) {
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  ControllerRouterOptions options;
  options.reactor = &reactor;
  options.self = kafka::NodeId(1);
  options.leader = [] { return kafka::kNoNode; };
  ControllerRouter router(std::move(options));
  std::optional<std::int16_t> soon;
  std::optional<std::int16_t> late;
  reactor.post([&] { aio::start_detached(create_topic(router, reactor, 2000, soon)); });
  reactor.post([&] { aio::start_detached(create_topic(router, reactor, 60'000, late)); });
  scheduler.run_for(base::milliseconds(1900));
  EXPECT_FALSE(soon.has_value());
  scheduler.run_for(base::milliseconds(200));
  EXPECT_EQ(soon, kafka::to_wire(kafka::ErrorCode::kRequestTimedOut));
  EXPECT_FALSE(late.has_value());
  scheduler.run_for(base::seconds(29));
  EXPECT_EQ(late, kafka::to_wire(kafka::ErrorCode::kRequestTimedOut));
}

}  // namespace
}  // namespace penstock::metadata::controller_router_test
