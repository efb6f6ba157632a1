#include "cli/client/client_properties.h"

#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "cli/client/rdkafka_settings.h"

namespace penstock::cli::client_properties_test {
namespace {

using base::Properties;
using enum ClientType;

base::Result<RdKafkaSettings> settings_of(ClientType client, std::string_view file) {
  TRY_ASSIGN(const Properties valid,
             validate_client_properties(client, base::parse_properties(file).value()));
  return translate_for_rdkafka(client, valid);
}

TEST(ClientProperties, ValuesAreReadAsConfigDefReadsThem) {
  const Properties given = {{"acks", "all "},
                            {"linger.ms", "\t+010 "},
                            {"enable.idempotence", "TRUE"},
                            {"client.id", " a b "},
                            {"metric.reporters", "a , b,a"},
                            {"sasl.password", "x "},
                            {"session.timeout.ms", "of a consumer"}};
  const Properties expected = {{"acks", "all"},
                               {"linger.ms", "10"},
                               {"enable.idempotence", "true"},
                               {"client.id", "a b"},
                               {"metric.reporters", "a,b"},
                               {"sasl.password", "x "},
                               {"session.timeout.ms", "of a consumer"}};
  EXPECT_EQ(validate_client_properties(kProducer, given).value(), expected);
}

TEST(ClientProperties, InvalidValuesAndConflictsAreRejectedByName) {
  const std::vector<std::tuple<ClientType, std::string_view, std::string_view>> cases = {
      {kProducer, "acks=2", "acks: String must be one of"},
      {kProducer, "batch.size=16k", "batch.size: Not a number of type INT"},
      {kProducer, "retries=2147483648", "retries: Not a number of type INT"},
      {kProducer, "linger.ms=-1", "linger.ms: Value must be at least 0"},
      {kProducer, "enable.idempotence=yes", "enable.idempotence: Expected value"},
      {kProducer, "enable.idempotence=true\nacks=1", "Must set acks"},
      {kProducer, "enable.idempotence=true\nretries=0", "Must set retries"},
      {kProducer, "max.in.flight.requests.per.connection=6", "at most 5"},
      {kProducer, "transactional.id=t\nacks=1", "Cannot set a transactional.id"},
      {kProducer, "delivery.timeout.ms=1000\nlinger.ms=1\nrequest.timeout.ms=1000",
       "delivery.timeout.ms should"},
      {kProducer, "transaction.two.phase.commit.enable=true", "two-phase"},
      {kConsumer, "auto.offset.reset=earliest # comment", "auto.offset.reset"},
      {kConsumer, "auto.offset.reset=by_duration:-PT1H", "auto.offset.reset"},
      {kConsumer, "group.id= ", "group.id: String must be non-empty"},
      {kConsumer, "group.protocol=CONSUMER\nsession.timeout.ms=9000", "session.timeout.ms cannot be set"},
      {kConsumer, "group.remote.assignor=uniform", "group.remote.assignor cannot be set"},
      {kConsumer, "session.timeout.ms=3000", "heartbeat.interval.ms"},
      {kAdmin, "default.api.timeout.ms=1\nrequest.timeout.ms=2", "default.api.timeout.ms"},
  };
  for (const auto& [client, file, cause] : cases) {
    const auto settings = settings_of(client, file);
    ASSERT_FALSE(settings) << file;
    EXPECT_TRUE(settings.error().what().contains(cause)) << settings.error().what();
  }
}

TEST(ClientProperties, JavasMeaningIsTranslated) {
  const std::vector<std::tuple<ClientType, std::string_view, Properties>> cases = {
      {kProducer, "", {{"enable.idempotence", "true"}}},
      {kProducer, "retries=0", {{"enable.idempotence", "false"}, {"retries", "0"}}},
      {kProducer, "acks=1\nbatch.size=0", {{"enable.idempotence", "false"}, {"batch.size", "1"}}},
      {kProducer, "linger.ms=0.5", {{"linger.ms", "0.5"}}},
      {kProducer, "send.buffer.bytes=-1", {{"socket.send.buffer.bytes", "0"}}},
      {kProducer, "buffer.memory=2048", {{"queue.buffering.max.kbytes", "3"}}},
      {kProducer, "partitioner.ignore.keys=true", {{"partitioner", "random"}}},
      {kProducer,
       "compression.type=lz4\ncompression.lz4.level=4\ncompression.gzip.level=9",
       {{"compression.level", "4"}}},
      {kProducer, "reconnect.backoff.ms=20000", {{"reconnect.backoff.max.ms", "20000"}}},
      {kConsumer, "retry.backoff.ms=900\nretry.backoff.max.ms=300", {{"fetch.error.backoff.ms", "300"}}},
      {kConsumer,
       "fetch.max.wait.ms=7\nfetch.min.bytes=0",
       {{"fetch.wait.max.ms", "7"}, {"fetch.min.bytes", "1"}}},
      {kConsumer, "auto.commit.interval.ms=0", {{"auto.commit.interval.ms", "1"}}},
      {kConsumer, "auto.offset.reset=none", {{"auto.offset.reset", "error"}}},
      {kConsumer,
       "partition.assignment.strategy=org.apache.kafka.clients.consumer.RoundRobinAssignor, range",
       {{"partition.assignment.strategy", "roundrobin,range"}}},
  };
  for (const auto& [client, file, expected] : cases) {
    const RdKafkaSettings settings = settings_of(client, file).value();
    for (const auto& [name, value] : expected)
      EXPECT_EQ(property_or(settings.translated, name, ""), value) << file;
    EXPECT_EQ(settings.warnings, std::vector<std::string>()) << file;
  }
}

TEST(ClientProperties, RequestTimeoutBoundsTheWaitForASilentBroker) {
  const auto socket_timeout = [](std::string_view file) {
    return settings_of(kProducer, file).value().defaults["socket.timeout.ms"];
  };
  EXPECT_EQ(socket_timeout(""), "");
  EXPECT_EQ(socket_timeout("request.timeout.ms=10000"), "10000");
  EXPECT_EQ(socket_timeout("request.timeout.ms=900000"), "300000");
  EXPECT_EQ(socket_timeout("request.timeout.ms=10000\ntransactional.id=a\ntransaction.timeout.ms=3000"),
            "3000");
  EXPECT_EQ(settings_of(kConsumer, "request.timeout.ms=10000").value().translated["socket.timeout.ms"],
            "10000");
}

TEST(ClientProperties, WhatIsNotHonoredIsNamed) {
  const std::vector<std::pair<ClientType, std::string>> cases = {
      {kProducer, "interceptor.classes=com.example.Audit"},
      {kProducer, "partitioner.class=com.example.ByTenant"},
      {kProducer, "linger.ms=900001"},
      {kProducer, "group.id=g"},
      {kConsumer, "group.protocol=consumer"},
      {kConsumer, "max.poll.interval.ms=1000"},
      {kConsumer, "partition.assignment.strategy=range,cooperative-sticky"},
      {kConsumer, "partition.assignment.strategy=org.apache.kafka.clients.consumer.StickyAssignor"},
  };
  for (const auto& [client, line] : cases) {
    const std::vector<std::string> warnings = settings_of(client, line).value().warnings;
    ASSERT_EQ(warnings.size(), 1U) << line;
    EXPECT_TRUE(warnings[0].contains("'" + line.substr(0, line.find('=')) + "'")) << warnings[0];
  }
}

}  // namespace
}  // namespace penstock::cli::client_properties_test
