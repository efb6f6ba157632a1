#include "broker/server/transactions/marker_senders.h"

#include <string>

#include <gtest/gtest.h>

namespace penstock::server {
namespace {

MarkerSenders::Sender marker_sender(std::string_view client_id) {
  return {.principal = "User:broker", .host = "10.0.0.1", .client_id = client_id};
}

TEST(MarkerSenders, RejectsAConnectionThatItsSenderHasReplaced) {
  MarkerSenders senders;
  EXPECT_TRUE(senders.admit(marker_sender("broker-1-markers"), 5));
  EXPECT_TRUE(senders.admit(marker_sender("broker-1-markers"), 5));
  EXPECT_TRUE(senders.admit(marker_sender("broker-1-markers"), 9));
  EXPECT_FALSE(senders.admit(marker_sender("broker-1-markers"), 5));
  EXPECT_TRUE(senders.admit(marker_sender("broker-1-markers"), 9));
}

TEST(MarkerSenders, OneSenderDoesNotAffectAnother) {
  MarkerSenders senders;
  EXPECT_TRUE(senders.admit(marker_sender("broker-1-markers"), 9));
  EXPECT_TRUE(senders.admit(marker_sender("broker-2-txn-marker-sender"), 5));
  EXPECT_TRUE(
      senders.admit({.principal = "User:app", .host = "10.0.0.1", .client_id = "broker-1-markers"}, 20));
  EXPECT_TRUE(
      senders.admit({.principal = "User:broker", .host = "10.0.0.2", .client_id = "broker-1-markers"}, 21));
  EXPECT_TRUE(senders.admit(marker_sender("broker-1-markers"), 9));
}

TEST(MarkerSenders, AdminClientsMayUseSeveralConnections) {
  MarkerSenders senders;
  EXPECT_TRUE(senders.admit(marker_sender("adminclient-1"), 9));
  EXPECT_TRUE(senders.admit(marker_sender("adminclient-1"), 5));
}

TEST(MarkerSenders, ForgetsTheOldestSenderBeyondItsBound) {
  MarkerSenders senders;
  for (std::size_t i = 0; i <= MarkerSenders::kSendersMax; ++i)
    ASSERT_TRUE(senders.admit(marker_sender("broker-" + std::to_string(i)), 10 + i));
  EXPECT_FALSE(senders.admit(marker_sender("broker-1"), 1));
  EXPECT_TRUE(senders.admit(marker_sender("broker-0"), 1));
}

}  // namespace
}  // namespace penstock::server
