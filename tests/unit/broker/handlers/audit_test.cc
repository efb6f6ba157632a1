// Tests the audit line of a request whose response cannot be read.
#include <gtest/gtest.h>

#include "base/log_control.h"
#include "broker/handlers/audit/audited_apis.h"
#include "kafka/messages/delete_groups_request.h"
#include "tests/unit/broker/handlers/data_path.h"

namespace penstock::handlers::audit_test {
namespace {

aio::Task<Reply> respond_truncated(RequestContext& /*context*/, base::ByteSpan /*body*/) {
  co_return Reply{.bytes = base::Bytes(1, 0), .pieces = {}};
}

aio::Task<Reply> close_connection(RequestContext& /*context*/, base::ByteSpan /*body*/) {
  co_return closing_reply();
}

class AuditTest : public DataPathTest {
 protected:
  std::string log_of(decltype(Handler::handle) handle, base::ByteSpan body) {
    const Handler handler{.key = kafka::ApiKey::kDeleteGroups, .handle = handle};
    RequestContext context{.api_key = handler.key, .reactor = connection_, .services = services_};
    base::set_module_log_level("audit", base::LogLevel::kInfo);
    ::testing::internal::CaptureStderr();
    run(handle_and_audit(handler, context, body));
    base::set_module_log_level("audit", std::nullopt);
    return ::testing::internal::GetCapturedStderr();
  }
};

TEST_F(AuditTest, WithoutAReadableResponseTheResultIsUnknown) {
  base::ByteWriter writer;
  ASSERT_TRUE(kafka::encode(kafka::DeleteGroupsRequest(), 0, writer));
  const base::Bytes request = writer.take();
  EXPECT_TRUE(log_of(respond_truncated, request).contains("action=DeleteGroups result=UNKNOWN "));
  EXPECT_TRUE(log_of(close_connection, request).contains("action=DeleteGroups result=UNKNOWN "));
  EXPECT_FALSE(log_of(close_connection, {}).contains("action=")) << "A malformed request changes nothing.";
}

}  // namespace
}  // namespace penstock::handlers::audit_test
