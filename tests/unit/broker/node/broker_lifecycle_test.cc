#include "broker/node/broker_lifecycle.h"

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "kafka/error_codes.h"
#include "tests/unit/broker/handlers/topic_maker.h"

namespace penstock::metadata::broker_lifecycle_test {
namespace {

using kafka::ErrorCode;

// Takes a broker in, or says why not; heartbeats count with the epoch that it gave last.
class Registrar final : public handlers::FakeController<Registrar> {
 public:
  kafka::BrokerRegistrationResponse respond(const kafka::BrokerRegistrationRequest& request) {
    kafka::BrokerRegistrationResponse response;
    response.error_code = kafka::to_wire(refusal);
    if (!keeps_epoch) ++epoch;
    response.broker_epoch = refusal == ErrorCode::kNone ? epoch : -1;
    if (refusal == ErrorCode::kNone) rack = request.rack.value_or("none");
    ++asked;
    return response;
  }
  kafka::BrokerHeartbeatResponse respond(const kafka::BrokerHeartbeatRequest& request) {
    kafka::BrokerHeartbeatResponse response;
    if (request.broker_epoch != epoch) response.error_code = kafka::to_wire(ErrorCode::kStaleBrokerEpoch);
    response.is_fenced = false;
    return response;
  }
  ErrorCode refusal = ErrorCode::kNone;
  std::int64_t epoch = 0;
  bool keeps_epoch = false;  // As controllers do for a process that they know.
  std::string rack;          // As it is registered.
  int asked = 0;
};

aio::Task<> stop(BrokerLifecycle& lifecycle, bool& is_stopped) {
  co_await lifecycle.stop();
  is_stopped = true;
}

TEST(BrokerLifecycle, OneThatHasServedTriesUntilItIsTakenBack) {
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  Registrar controller;
  LifecycleOptions options;
  options.applied_offset = [] { return kafka::Offset(0); };
  BrokerLifecycle lifecycle(reactor, controller, std::move(options));
  reactor.post([&] { lifecycle.start(); });
  scheduler.run_for(base::seconds(10));
  EXPECT_FALSE(lifecycle.is_fenced());

  // Unregistered meanwhile, and a feature raised that it does not have; or no controller for long.
  for (const ErrorCode refusal : {ErrorCode::kUnsupportedVersion, ErrorCode::kNotController}) {
    ++controller.epoch;
    controller.refusal = refusal;
    controller.asked = 0;
    scheduler.run_for(base::seconds(3));
    EXPECT_TRUE(lifecycle.is_fenced());
    scheduler.run_for(std::chrono::minutes(2));
    EXPECT_GT(controller.asked, 20);
    controller.refusal = ErrorCode::kNone;
    scheduler.run_for(base::seconds(10));
    EXPECT_FALSE(lifecycle.is_fenced());
    EXPECT_EQ(lifecycle.epoch(), kafka::BrokerEpoch(controller.epoch));
  }
  bool is_stopped = false;
  reactor.post([&] { aio::start_detached(stop(lifecycle, is_stopped)); });
  scheduler.run_for(base::seconds(1));
  EXPECT_TRUE(is_stopped);
}

TEST(BrokerLifecycle, ItsRackIsRegisteredAnewWhileItServes) {
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  Registrar controller;
  LifecycleOptions options;
  options.applied_offset = [] { return kafka::Offset(0); };
  BrokerLifecycle lifecycle(reactor, controller, std::move(options));
  const auto tell = [&](const char* rack) {
    reactor.post([&lifecycle, rack] { aio::start_detached(lifecycle.set_rack(rack)); });
    scheduler.run_for(base::milliseconds(100));
  };
  reactor.post([&] { lifecycle.start(); });
  scheduler.run_for(base::seconds(10));
  controller.keeps_epoch = true;
  EXPECT_EQ(controller.rack, "none");
  tell("zone-a");
  EXPECT_EQ(controller.rack, "zone-a");
  EXPECT_FALSE(lifecycle.is_fenced());
  tell("zone-a");
  EXPECT_EQ(controller.asked, 2);
  // No controller for a while: it is told later, and the heartbeats go on.
  controller.refusal = ErrorCode::kNotController;
  tell("");
  EXPECT_EQ(controller.rack, "zone-a");
  controller.refusal = ErrorCode::kNone;
  scheduler.run_for(base::seconds(10));
  EXPECT_EQ(controller.rack, "none");
  EXPECT_EQ(controller.asked, 4);
  EXPECT_FALSE(lifecycle.is_fenced());
  bool is_stopped = false;
  reactor.post([&] { aio::start_detached(stop(lifecycle, is_stopped)); });
  scheduler.run_for(base::seconds(1));
  EXPECT_TRUE(is_stopped);
}

aio::Task<> store_error(BrokerLifecycle& lifecycle, std::string& error) {
  const auto registered = co_await lifecycle.wait_registered();
  if (!registered) error = registered.error().what();
}

TEST(BrokerLifecycle, ANewOneThatFindsNoControllerSaysWhy) {
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  Registrar controller;
  controller.refusal = ErrorCode::kNotController;
  LifecycleOptions options;
  int asked = 0;
  options.why_no_controller = [&asked] {
    ++asked;
    return std::string("its metadata log is empty");
  };
  BrokerLifecycle lifecycle(reactor, controller, std::move(options));
  std::string error;
  reactor.post([&] {
    lifecycle.start();
    aio::start_detached(store_error(lifecycle, error));
  });
  scheduler.run_for(base::seconds(30));
  EXPECT_EQ(asked, 1) << "once for the log, though it tries again and again";
  scheduler.run_for(std::chrono::minutes(1));
  EXPECT_TRUE(error.ends_with(": its metadata log is empty")) << error;
  bool is_stopped = false;
  reactor.post([&] { aio::start_detached(stop(lifecycle, is_stopped)); });
  scheduler.run_for(base::seconds(1));
  EXPECT_TRUE(is_stopped);
}

TEST(BrokerLifecycle, ANewOneThatIsRefusedSaysSoAndEnds) {
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  Registrar controller;
  controller.refusal = ErrorCode::kUnsupportedVersion;
  BrokerLifecycle lifecycle(reactor, controller, {});
  reactor.post([&] { lifecycle.start(); });
  scheduler.run_for(std::chrono::minutes(1));
  EXPECT_EQ(controller.asked, 1);
  bool is_stopped = false;
  reactor.post([&] { aio::start_detached(stop(lifecycle, is_stopped)); });
  scheduler.run_for(base::seconds(1));
  EXPECT_TRUE(is_stopped);
}

}  // namespace
}  // namespace penstock::metadata::broker_lifecycle_test
