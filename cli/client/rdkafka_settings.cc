#include "cli/client/rdkafka_settings.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config_text.h"

namespace penstock::cli {
namespace {

// A number that has the same meaning in librdkafka, within its range.
struct NumberMapping {
  std::string_view name;
  std::string_view rdkafka_name;
  std::int64_t min;
  std::int64_t max;
};

constexpr auto kNumberMappings = std::to_array<NumberMapping>({
    {"auto.commit.interval.ms", "auto.commit.interval.ms", 1, 86'400'000},
    {"batch.size", "batch.size", 1, INT32_MAX},
    {"connections.max.idle.ms", "connections.max.idle.ms", 0, INT32_MAX},
    {"fetch.max.wait.ms", "fetch.wait.max.ms", 0, 300'000},
    {"fetch.min.bytes", "fetch.min.bytes", 1, 100'000'000},
    {"heartbeat.interval.ms", "heartbeat.interval.ms", 1, 3'600'000},
    {"linger.ms", "linger.ms", 0, 900'000},
    {"max.in.flight.requests.per.connection", "max.in.flight.requests.per.connection", 1, 1'000'000},
    {"max.partition.fetch.bytes", "max.partition.fetch.bytes", 1, 1'000'000'000},
    {"max.request.size", "message.max.bytes", 1000, 1'000'000'000},
    {"metadata.max.age.ms", "topic.metadata.refresh.interval.ms", 100, 3'600'000},
    {"receive.buffer.bytes", "socket.receive.buffer.bytes", 0, 100'000'000},
    {"retries", "retries", 0, INT32_MAX},
    {"send.buffer.bytes", "socket.send.buffer.bytes", 0, 100'000'000},
    {"session.timeout.ms", "session.timeout.ms", 1, 3'600'000},
    {"transaction.timeout.ms", "transaction.timeout.ms", 1000, INT32_MAX},
});

// These have the same name and values in librdkafka.
constexpr std::string_view kIdenticalProperties =
    "acks,allow.auto.create.topics,bootstrap.servers,check.crcs,client.id,compression.type,"
    "enable.auto.commit,group.id,group.instance.id,isolation.level,linger.ms,transactional.id";

// Kafka's tools also replace the serializers, and ours take one record at a time. The commands apply
// max.block.ms themselves.
constexpr std::string_view kUntranslatedProperties =
    "key.deserializer,key.serializer,max.block.ms,max.poll.records,value.deserializer,value.serializer";

// librdkafka has no such setting, and always behaves as Java does with this value.
constexpr auto kFixedValues = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"client.dns.lookup", "use_all_dns_ips"},
    {"client.rack", ""},
    {"enable.metrics.push", "false"},
    {"group.protocol", "classic"},
    {"interceptor.classes", ""},
    {"internal.throw.on.fetch.stable.offset.unsupported", "false"},
    {"metadata.cluster.check.enable", "false"},
    {"metric.reporters", ""},
    {"partitioner.adaptive.partitioning.enable", "false"},
    {"partitioner.availability.timeout.ms", "0"},
    {"partitioner.rack.aware", "false"},
    {"transaction.two.phase.commit.enable", "false"},
});

// Each step takes the properties that it translates. What is left at the end gets a warning.
class PropertyTranslator {
 public:
  PropertyTranslator(ClientType client, const base::Properties& properties)
      : client_(client), given_(properties) {}

  base::Result<RdKafkaSettings> translate() && {
    sort_properties();
    for (const NumberMapping& mapping : kNumberMappings) translate_number(mapping);
    for (const std::string& name : base::split_config_list(kIdenticalProperties)) {
      if (const auto value = take(name)) settings_.translated[name] = *value;
    }
    translate_backoffs();
    if (client_ == ClientType::kProducer) {
      TRY(translate_producer());
    } else {
      translate_consumer();
    }
    for (const std::string& name : base::split_config_list(kUntranslatedProperties)) left_.erase(name);
    for (const auto& [name, value] : left_) {
      const auto fixed = std::ranges::find(kFixedValues, name, &decltype(kFixedValues)::value_type::first);
      if (fixed == kFixedValues.end() || fixed->second.empty() != value.empty()) {
        ignore(name, "this tool does not support it");
      } else if (fixed->second != value) {
        ignore(name, fmt::format("this tool only supports '{}'", fixed->second));
      }
    }
    return std::move(settings_);
  }

 private:
  void sort_properties() {
    for (const auto& [name, value] : given_) {
      if (is_java_property(client_, name)) {
        left_[name] = value;
      } else if (is_java_property(name)) {
        ignore(name, client_ == ClientType::kProducer ? "it is not a producer property"
                                                      : "it is not a consumer property");
      } else {
        settings_.passed_through[name] = value;
      }
    }
  }

  void ignore(std::string_view name, std::string_view reason) {
    settings_.warnings.push_back(fmt::format("Ignoring the property '{}': {}.", name, reason));
  }

  std::optional<std::string> take(std::string_view name) {
    auto node = left_.extract(std::string(name));
    return node ? std::optional(std::move(node.mapped())) : std::nullopt;
  }

  std::optional<std::int64_t> take_integer(std::string_view name) {
    const auto number = integer_property(left_, name);
    if (number) left_.erase(std::string(name));
    return number;
  }

  std::int64_t set_number(const NumberMapping& mapping, std::int64_t wanted) {
    const std::int64_t used = std::clamp(wanted, mapping.min, mapping.max);
    settings_.translated[std::string(mapping.rdkafka_name)] = std::to_string(used);
    // Java writes "the least" as 0 and "none" as -1, where librdkafka has 1 and 0.
    const bool is_equivalent = used == wanted || (wanted == 0 && used == 1) || (wanted < 0 && used == 0);
    if (!is_equivalent) {
      settings_.warnings.push_back(fmt::format(
          "Using {} for the property '{}': this tool does not support {} here.", used, mapping.name, wanted));
    }
    return used;
  }

  std::optional<std::int64_t> translate_number(const NumberMapping& mapping) {
    return take_integer(mapping.name).transform([&](std::int64_t wanted) {
      return set_number(mapping, wanted);
    });
  }

  // Java's delay grows from `mapping.name` to `max_name`. librdkafka's stays at the first value.
  void translate_constant_delay(const NumberMapping& mapping, std::string_view max_name,
                                std::int64_t default_ms) {
    const auto first_ms = take_integer(mapping.name);
    const auto max_ms = take_integer(max_name);
    if (first_ms || max_ms)
      set_number(mapping, std::min(first_ms.value_or(default_ms), max_ms.value_or(INT64_MAX)));
  }

  void translate_backoffs() {
    const bool is_producer = client_ == ClientType::kProducer;
    translate_constant_delay(
        {"retry.backoff.ms", is_producer ? "retry.backoff.ms" : "fetch.error.backoff.ms", 1, 300'000},
        "retry.backoff.max.ms", 100);
    translate_constant_delay(
        {"socket.connection.setup.timeout.ms", "socket.connection.setup.timeout.ms", 1000, INT32_MAX},
        "socket.connection.setup.timeout.max.ms", 10'000);
    const auto first_ms = take_integer("reconnect.backoff.ms");
    const auto max_ms = take_integer("reconnect.backoff.max.ms");
    if (!first_ms && !max_ms) return;
    // As in Java, the backoff is constant if only its first value is set.
    const std::int64_t last_ms = max_ms ? *max_ms : *first_ms;
    set_number({"reconnect.backoff.ms", "reconnect.backoff.ms", 0, 3'600'000},
               std::min(first_ms.value_or(50), last_ms));
    set_number({"reconnect.backoff.max.ms", "reconnect.backoff.max.ms", 0, 3'600'000}, last_ms);
  }

  base::Result<> translate_producer() {
    if (property_or(left_, "transaction.two.phase.commit.enable", "") == "true") {
      return base::fail(base::Errc::kUnsupported,
                        "transaction.two.phase.commit.enable: this tool does not support two-phase commit");
    }
    left_.erase("enable.idempotence");
    settings_.translated["enable.idempotence"] = fmt::to_string(is_idempotent_producer(given_));
    if (const auto bytes = take_integer("buffer.memory")) {
      settings_.translated["queue.buffering.max.kbytes"] =
          std::to_string(std::min<std::int64_t>(*bytes / 1024 + 1, INT32_MAX));
    }
    const std::string level =
        fmt::format("compression.{}.level", property_or(given_, "compression.type", ""));
    // -1 selects the default of every codec in librdkafka, but is a level of its own to zstd.
    translate_number({level, "compression.level", level.contains("gzip") ? -1 : 1, 12});
    for (const char* codec : {"gzip", "lz4", "zstd"}) left_.erase(fmt::format("compression.{}.level", codec));
    translate_delivery_timeout();
    translate_partitioner();
    return {};
  }

  void translate_delivery_timeout() {
    const std::int64_t request_ms =
        translate_number({"request.timeout.ms", "request.timeout.ms", 1, 900'000}).value_or(30'000);
    std::int64_t max_ms = INT32_MAX;
    if (given_.contains("transactional.id")) {
      // A record has as long as its transaction.
      max_ms = integer_property(settings_.translated, "transaction.timeout.ms").value_or(60'000);
    } else {
      const std::int64_t linger_ms = integer_property(settings_.translated, "linger.ms").value_or(5);
      settings_.defaults["message.timeout.ms"] =
          std::to_string(std::max<std::int64_t>(120'000, linger_ms + request_ms));
    }
    translate_number({"delivery.timeout.ms", "message.timeout.ms", 0, max_ms});
    // librdkafka only sends request.timeout.ms to the broker. Its own wait is socket.timeout.ms, which it
    // rejects if it exceeds the transaction timeout.
    if (given_.contains("request.timeout.ms")) {
      settings_.defaults["socket.timeout.ms"] =
          std::to_string(std::clamp<std::int64_t>(std::min(request_ms, max_ms), 10, 300'000));
    }
  }

  void translate_partitioner() {
    constexpr std::string_view kPackage = "org.apache.kafka.clients.producer.";
    const bool ignores_keys = take("partitioner.ignore.keys") == "true";
    const std::string given = take("partitioner.class").value_or("");
    const std::string name = given.starts_with(kPackage) ? given.substr(kPackage.size()) : given;
    settings_.defaults["partitioner"] = "murmur2_random";  // A key has the same partition as in Java.
    if (name == "RoundRobinPartitioner") {
      settings_.is_round_robin = true;
      settings_.translated["sticky.partitioning.linger.ms"] = "0";
    } else if (name == "UniformStickyPartitioner" || (name.empty() && ignores_keys)) {
      settings_.translated["partitioner"] = "random";
    } else if (!name.empty() && name != "internals.DefaultPartitioner") {
      ignore("partitioner.class", fmt::format("this tool cannot load {}, so it partitions by key", given));
    }
  }

  void translate_consumer() {
    translate_number({"request.timeout.ms", "socket.timeout.ms", 10, 300'000});
    if (const auto rack = take("client.rack")) settings_.translated["client.rack"] = *rack;
    // TopicConsumer handles the error that librdkafka reports for the other strategies.
    if (const auto reset = take("auto.offset.reset"))
      settings_.translated["auto.offset.reset"] =
          *reset == "earliest" || *reset == "latest" ? *reset : "error";
    left_.erase("exclude.internal.topics");  // TopicConsumer applies it to patterns.
    // librdkafka requires message.max.bytes <= fetch.max.bytes, and session.timeout.ms <=
    // max.poll.interval.ms.
    if (const auto bytes = translate_number({"fetch.max.bytes", "fetch.max.bytes", 1000, 2'147'483'135}))
      settings_.defaults["message.max.bytes"] = std::to_string(std::min<std::int64_t>(*bytes, 1'000'000));
    const std::int64_t session_ms =
        integer_property(settings_.translated, "session.timeout.ms").value_or(45'000);
    settings_.defaults["max.poll.interval.ms"] = std::to_string(std::max<std::int64_t>(session_ms, 300'000));
    translate_number({"max.poll.interval.ms", "max.poll.interval.ms", session_ms, 86'400'000});
    translate_assignors();
  }

  void translate_assignors() {
    constexpr std::string_view kName = "partition.assignment.strategy";
    constexpr std::string_view kCooperative = "cooperative-sticky";
    constexpr auto kAssignors = std::to_array<std::pair<std::string_view, std::string_view>>({
        {"org.apache.kafka.clients.consumer.RangeAssignor", "range"},
        {"org.apache.kafka.clients.consumer.RoundRobinAssignor", "roundrobin"},
        {"org.apache.kafka.clients.consumer.CooperativeStickyAssignor", kCooperative},
    });
    std::vector<std::string_view> used;
    for (const std::string& given : base::split_config_list(take(kName).value_or(""))) {
      const auto known = std::ranges::find_if(
          kAssignors, [&](const auto& names) { return names.first == given || names.second == given; });
      const bool is_known = known != kAssignors.end();
      if (is_known && (used.empty() || (used.front() == kCooperative) == (known->second == kCooperative))) {
        used.push_back(known->second);
        continue;
      }
      settings_.warnings.push_back(fmt::format(
          "Ignoring {} in the property '{}': this tool {}.", given, kName,
          is_known ? "cannot combine eager and cooperative assignors" : "does not support this assignor"));
    }
    if (!used.empty()) settings_.translated[std::string(kName)] = fmt::to_string(fmt::join(used, ","));
  }

  ClientType client_;
  const base::Properties& given_;
  base::Properties left_;
  RdKafkaSettings settings_;
};

}  // namespace

base::Result<RdKafkaSettings> translate_for_rdkafka(ClientType client, const base::Properties& properties) {
  return PropertyTranslator(client, properties).translate();
}

}  // namespace penstock::cli
