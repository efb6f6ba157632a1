#include <gtest/gtest.h>

#include "cli/console/sessions.h"
#include "kafka/error_codes.h"
#include "kafka/messages/metadata_response.h"
#include "kafka/messages/sasl_authenticate_response.h"
#include "kafka/messages/sasl_handshake_response.h"
#include "tests/unit/kafka/client/fake_cluster.h"

namespace penstock::console::sessions_test {
namespace {

using std::chrono::minutes;

class ConsoleSessions : public ::testing::Test {
 protected:
  ConsoleSessions() {
    broker_.versions = {{kafka::ApiKey::kMetadata, {0, 12}}};
    broker_.handler = [this](const kafka::fake::Call& call, kafka::fake::Stream& stream) {
      if (call.key == kafka::ApiKey::kSaslHandshake)
        return stream.deliver(answer(call, kafka::SaslHandshakeResponse{}));
      if (call.key == kafka::ApiKey::kMetadata)
        return stream.deliver(answer(call, kafka::MetadataResponse{}));
      stream.deliver(answer(call, kafka::SaslAuthenticateResponse{.error_code = kafka::to_wire(refusal_)}));
    };
  }
  void TearDown() override {
    aio::start_detached(sessions_.stop());
    scheduler_.run_for(minutes(1));
  }

  static cli::AdminOptions options() {
    cli::AdminOptions options;
    options.bootstrap = {{"host", 9092}};
    options.security.login = kafka::SaslLogin{"PLAIN", "-", {"-"}};
    return options;
  }
  template <typename T>
  T finish(aio::Task<T> task) {
    std::optional<T> result;
    aio::start_detached(kafka::fake::keep_result(std::move(task), result));
    while (!result && scheduler_.step()) continue;
    return std::move(result).value();
  }
  std::string log_in() { return finish(sessions_.log_in("alice", {"secret"})).value(); }
  void look_at_rights(const std::string& token) {
    for (kafka::fake::Stream* stream : broker_.streams) stream->end();
    scheduler_.run_for(minutes(1));
    const auto session = sessions_.find(token);
    finish(session->may_describe(reactor_.now()));
  }

  aio::SimScheduler scheduler_{1};
  aio::SimReactor reactor_{scheduler_};
  kafka::fake::Cluster cluster_{reactor_};
  kafka::fake::Broker& broker_ = cluster_.brokers[{"host", 9092}];
  kafka::ErrorCode refusal_ = kafka::ErrorCode::kNone;
  Sessions sessions_{reactor_, cluster_, scheduler_.random(), options(), true};
};

TEST_F(ConsoleSessions, OneThatIsNotUsedEndsWithItsConnections) {
  const std::string token = log_in();
  scheduler_.run_for(minutes(29));
  EXPECT_TRUE(sessions_.latest()) << "which is no use";
  EXPECT_EQ(broker_.streams.size(), 1u);
  scheduler_.run_for(minutes(1));
  EXPECT_FALSE(sessions_.find(token));
  scheduler_.run_for(minutes(1));
  EXPECT_TRUE(broker_.streams.empty());
}

TEST_F(ConsoleSessions, OneThatIsUsedEndsAfterTwelveHours) {
  const std::string token = log_in();
  int lasted = 0;
  for (; lasted < 1000 && sessions_.find(token); lasted += 20) scheduler_.run_for(minutes(20));
  EXPECT_EQ(lasted, 12 * 60);
}

TEST_F(ConsoleSessions, OneEndsWhenItsLoginIsRefusedAndNotWhenNoBrokerAnswers) {
  const std::string token = log_in();
  const auto handler = std::exchange(broker_.handler, [](const auto&, auto& stream) { stream.end(); });
  look_at_rights(token);
  ASSERT_TRUE(sessions_.find(token));
  broker_.handler = handler;
  refusal_ = kafka::ErrorCode::kSaslAuthenticationFailed;
  look_at_rights(token);
  EXPECT_FALSE(sessions_.find(token));
}

}  // namespace
}  // namespace penstock::console::sessions_test
