#include "cli/client/client_error.h"

#include <gtest/gtest.h>

namespace penstock::cli::client_error_test {
namespace {

TEST(ClientError, SaysWhatAPersonCanDo) {
  EXPECT_EQ(explain_client_error("localhost:8080/bootstrap: Receive failed: Invalid response size 1213486160 "
                                 "(0..100000000): increase receive.message.max.bytes"),
            "localhost:8080 did not send a Kafka response: check that it is a Kafka listener, and whether it "
            "requires TLS");
  EXPECT_EQ(
      explain_client_error("127.0.0.1:1/bootstrap: Connect to ipv4#127.0.0.1:1 failed: Connection refused "
                           "(after 0ms in state CONNECT)"),
      "127.0.0.1:1: Connection refused: check that a broker is running at this address");
  EXPECT_EQ(
      explain_client_error("ssl://b:9093/2: Disconnected while requesting ApiVersion: might be caused by "
                           "incorrect security.protocol configuration"),
      "b:9093 closed the connection during the ApiVersions request: check that it is a Kafka listener, and "
      "whether it requires TLS or SASL");
}

TEST(ClientError, LeavesOutWhatWasSaidBeforeAndKeepsTheRest) {
  EXPECT_EQ(explain_client_error("1/1 brokers are down"), "");
  EXPECT_EQ(explain_client_error("Failed to fetch metadata for topic t: Local: Broker transport failure"),
            "");
  EXPECT_EQ(explain_client_error("topic t: Broker: Unknown topic"), "topic t: Broker: Unknown topic");
}

}  // namespace
}  // namespace penstock::cli::client_error_test
