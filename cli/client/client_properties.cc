#include "cli/client/client_properties.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config_text.h"
#include "base/text.h"
#include "cli/framework/refuse.h"
#include "cli/framework/time_text.h"

namespace penstock::cli {
namespace {

struct JavaProperty {
  std::string_view name;
  std::string_view clients;  // The letters of ClientType.
  base::ConfigType type;
  std::int64_t min = INT64_MIN;
  std::int64_t max = INT64_MAX;
  std::string_view choices{};  // A list in lower case. If it is empty, any text is valid.
};

constexpr JavaProperty choice_property(std::string_view name, std::string_view clients,
                                       std::string_view choices) {
  return {.name = name, .clients = clients, .type = base::ConfigType::kString, .choices = choices};
}

constexpr auto kJavaProperties = [] {
  using enum base::ConfigType;
  return std::to_array<JavaProperty>({
      choice_property("acks", "P", "all,-1,0,1"),
      {"allow.auto.create.topics", "C", kBoolean},
      {"auto.commit.interval.ms", "C", kInt, 0},
      {"auto.offset.reset", "C", kString},
      {"batch.size", "P", kInt, 0},
      {"bootstrap.controllers", "A", kList},
      {"bootstrap.resolve.timeout.ms", "PCA", kLong, 0},
      {"bootstrap.servers", "PCA", kList},
      {"buffer.memory", "P", kLong, 0},
      choice_property("buffer.memory.allocation.strategy", "P", "full,incremental"),
      {"check.crcs", "C", kBoolean},
      choice_property("client.dns.lookup", "PCA", "use_all_dns_ips,resolve_canonical_bootstrap_servers_only"),
      {"client.id", "PCA", kString},
      {"client.rack", "PC", kString},
      {"compression.gzip.level", "P", kInt, -1, 9},
      {"compression.lz4.level", "P", kInt, 1, 17},
      choice_property("compression.type", "P", "none,gzip,snappy,lz4,zstd"),
      {"compression.zstd.level", "P", kInt, -131072, 22},
      {"connections.max.idle.ms", "PCA", kLong},
      {"default.api.timeout.ms", "CA", kInt, 0},
      {"delivery.timeout.ms", "P", kInt, 0},
      {"enable.auto.commit", "C", kBoolean},
      {"enable.idempotence", "P", kBoolean},
      {"enable.metrics.push", "PCA", kBoolean},
      {"exclude.internal.topics", "C", kBoolean},
      {"fetch.max.bytes", "C", kInt, 0},
      {"fetch.max.wait.ms", "C", kInt, 0},
      {"fetch.min.bytes", "C", kInt, 0},
      {"group.id", "C", kString},
      {"group.instance.id", "C", kString},
      choice_property("group.protocol", "C", "classic,consumer"),
      {"group.remote.assignor", "C", kString},
      {"heartbeat.interval.ms", "C", kInt},
      {"interceptor.classes", "PC", kList},
      {"internal.throw.on.fetch.stable.offset.unsupported", "C", kBoolean},
      choice_property("isolation.level", "C", "read_committed,read_uncommitted"),
      {"key.deserializer", "C", kClass},
      {"key.serializer", "P", kClass},
      {"linger.ms", "P", kLong, 0},
      {"max.block.ms", "P", kLong, 0},
      {"max.in.flight.requests.per.connection", "P", kInt, 1},
      {"max.partition.fetch.bytes", "C", kInt, 0},
      {"max.poll.interval.ms", "C", kInt, 1},
      {"max.poll.records", "C", kInt, 1},
      {"max.request.size", "P", kInt, 0},
      {"metadata.cluster.check.enable", "PCA", kBoolean},
      {"metadata.max.age.ms", "PCA", kLong, 0},
      {"metadata.max.idle.ms", "P", kLong, 5000},
      {"metadata.recovery.rebootstrap.trigger.ms", "PCA", kLong, 0},
      choice_property("metadata.recovery.strategy", "PCA", "rebootstrap,none"),
      {"metric.reporters", "PCA", kList},
      {"metrics.num.samples", "PCA", kInt, 1},
      choice_property("metrics.recording.level", "PCA", "info,debug,trace"),
      {"metrics.sample.window.ms", "PCA", kLong, 0},
      {"partition.assignment.strategy", "C", kList},
      {"partitioner.adaptive.partitioning.enable", "P", kBoolean},
      {"partitioner.availability.timeout.ms", "P", kLong, 0},
      {"partitioner.class", "P", kClass},
      {"partitioner.ignore.keys", "P", kBoolean},
      {"partitioner.rack.aware", "P", kBoolean},
      {"receive.buffer.bytes", "PCA", kInt, -1},
      {"reconnect.backoff.max.ms", "PCA", kLong, 0},
      {"reconnect.backoff.ms", "PCA", kLong, 0},
      {"request.timeout.ms", "PCA", kInt, 0},
      {"retries", "PA", kInt, 0},
      {"retry.backoff.max.ms", "PCA", kLong, 0},
      {"retry.backoff.ms", "PCA", kLong, 0},
      {"send.buffer.bytes", "PCA", kInt, -1},
      {"session.timeout.ms", "C", kInt},
      {"share.acknowledgement.mode", "C", kString},
      {"share.acquire.mode", "C", kString},
      {"socket.connection.setup.timeout.max.ms", "PCA", kLong},
      {"socket.connection.setup.timeout.ms", "PCA", kLong},
      {"transaction.timeout.ms", "P", kInt},
      {"transaction.two.phase.commit.enable", "P", kBoolean},
      {"transactional.id", "P", kString},
      {"value.deserializer", "C", kClass},
      {"value.serializer", "P", kClass},
  });
}();

const JavaProperty* find_java_property(std::string_view name) {
  const auto found = std::ranges::find(kJavaProperties, name, &JavaProperty::name);
  return found == kJavaProperties.end() ? nullptr : &*found;
}

base::Result<std::string> canonical_offset_reset(const std::string& value) {
  // Files that were written for librdkafka use the other names.
  if (value == "earliest" || value == "smallest" || value == "beginning") return "earliest";
  if (value == "latest" || value == "largest" || value == "end") return "latest";
  if (value == "none" || value == "error") return "none";
  if (offset_reset_duration_ms({{"auto.offset.reset", value}})) return value;
  return refuse("Expected earliest, latest, none or by_duration:DURATION, such as by_duration:PT1H");
}

base::Result<std::string> canonical_integer(const JavaProperty& property, const std::string& value) {
  const auto number = base::parse_config_integer(property.type, value);
  if (!number) {
    const bool is_decimal = value.find_first_not_of("0123456789.") == std::string::npos;
    if (property.name == "linger.ms" && is_decimal && value.contains('.')) return value;  // As in librdkafka.
    return refuse(
        fmt::format("Not a number of type {}", property.type == base::ConfigType::kInt ? "INT" : "LONG"));
  }
  if (*number < property.min) return refuse(fmt::format("Value must be at least {}", property.min));
  if (*number > property.max) return refuse(fmt::format("Value must be no more than {}", property.max));
  return std::to_string(*number);
}

base::Result<std::string> canonical_value(const JavaProperty& property, std::string_view raw) {
  using enum base::ConfigType;
  std::string value(base::trim_config_value(raw));
  if (property.name == "auto.offset.reset") return canonical_offset_reset(value);
  if (property.type == kInt || property.type == kLong) return canonical_integer(property, value);
  if (property.type == kList) return base::distinct_config_list(value);
  if (property.type == kBoolean) {
    if (value == "1" || value == "0") return value == "1" ? "true" : "false";  // As in librdkafka.
    if (const auto flag = base::parse_config_boolean(value)) return fmt::to_string(*flag);
    return refuse("Expected value to be either true or false");
  }
  if (value.empty() && property.name.ends_with(".id") && property.name != "client.id")
    return refuse("String must be non-empty");
  if (property.choices.empty()) return value;
  value = base::to_lower(value);
  const std::vector<std::string> choices = base::split_config_list(property.choices);
  if (std::ranges::find(choices, value) != choices.end()) return value;
  return refuse(fmt::format("String must be one of: {}", fmt::join(choices, ", ")));
}

bool waits_for_all_replicas(const base::Properties& properties) {
  const std::string acks = property_or(properties, "acks", "all");
  return acks == "all" || acks == "-1";
}

base::Result<> check_producer_conflicts(const base::Properties& properties) {
  const std::string idempotence = property_or(properties, "enable.idempotence", "");
  if (idempotence == "true" && integer_property(properties, "retries") == 0)
    return refuse("Must set retries to non-zero when using the idempotent producer.");
  if (idempotence == "true" && !waits_for_all_replicas(properties))
    return refuse("Must set acks to all in order to use the idempotent producer.");
  if (idempotence != "false" && integer_property(properties, "max.in.flight.requests.per.connection") > 5) {
    return refuse(
        "To use the idempotent producer, max.in.flight.requests.per.connection must be set to at most 5. "
        "Lower it, or set enable.idempotence=false.");
  }
  if (properties.contains("transactional.id") && !is_idempotent_producer(properties))
    return refuse("Cannot set a transactional.id without also enabling idempotence.");
  // The defaults of the other two differ from tool to tool, so only explicit values can conflict.
  const std::int64_t delivery_ms = integer_property(properties, "delivery.timeout.ms").value_or(INT64_MAX);
  if (properties.contains("delivery.timeout.ms") &&
      delivery_ms - integer_property(properties, "request.timeout.ms").value_or(0) <
          integer_property(properties, "linger.ms").value_or(0))
    return refuse("delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms");
  return {};
}

base::Result<> check_consumer_conflicts(const base::Properties& properties) {
  const std::string protocol = property_or(properties, "group.protocol", "classic");
  const std::string names = protocol == "classic"
                                ? "group.remote.assignor"
                                : "partition.assignment.strategy,heartbeat.interval.ms,session.timeout.ms";
  for (const std::string& name :
       base::split_config_list(names + ",share.acknowledgement.mode,share.acquire.mode")) {
    if (!property_or(properties, name, "").empty())
      return refuse(fmt::format("{} cannot be set when group.protocol={}", name, protocol));
  }
  const std::int64_t heartbeat_ms = integer_property(properties, "heartbeat.interval.ms").value_or(3000);
  const std::int64_t session_ms = integer_property(properties, "session.timeout.ms").value_or(45000);
  if (heartbeat_ms < session_ms) return {};
  return refuse(fmt::format("heartbeat.interval.ms ({}) must be lower than session.timeout.ms ({})",
                            heartbeat_ms, session_ms));
}

base::Result<> check_admin_conflicts(const base::Properties& properties) {
  const auto call_ms = integer_property(properties, "default.api.timeout.ms");
  if (!call_ms || *call_ms >= integer_property(properties, "request.timeout.ms").value_or(0)) return {};
  return refuse("default.api.timeout.ms must be no smaller than request.timeout.ms");
}

}  // namespace

bool is_java_property(std::string_view name) { return find_java_property(name) != nullptr; }

bool is_java_property(ClientType client, std::string_view name) {
  const JavaProperty* property = find_java_property(name);
  return property != nullptr && property->clients.contains(std::to_underlying(client));
}

base::Result<base::Properties> validate_client_properties(ClientType client, base::Properties properties,
                                                          const PropertyOrigin& origin) {
  for (const JavaProperty& property : kJavaProperties) {
    const auto found = properties.find(property.name);
    if (found == properties.end() || !property.clients.contains(std::to_underlying(client))) continue;
    auto& [name, value] = *found;
    auto canonical = canonical_value(property, value);
    if (!canonical) {
      const std::string place = origin ? origin(name, value) : "";
      return refuse(fmt::format("{}{}Invalid value '{}' for configuration {}: {}", place,
                                place.empty() ? "" : ": ", value, name, canonical.error().what()));
    }
    value = std::move(*canonical);
  }
  if (client == ClientType::kProducer) TRY(check_producer_conflicts(properties));
  if (client == ClientType::kConsumer) TRY(check_consumer_conflicts(properties));
  if (client == ClientType::kAdmin) TRY(check_admin_conflicts(properties));
  return properties;
}

std::string property_or(const base::Properties& properties, std::string_view name,
                        std::string_view fallback) {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string(fallback) : found->second;
}

std::optional<std::int64_t> integer_property(const base::Properties& properties, std::string_view name) {
  return base::parse_config_integer(base::ConfigType::kLong, property_or(properties, name, ""));
}

bool is_idempotent_producer(const base::Properties& properties) {
  return property_or(properties, "enable.idempotence", "true") == "true" &&
         waits_for_all_replicas(properties) && integer_property(properties, "retries") != 0;
}

std::optional<std::int64_t> offset_reset_duration_ms(const base::Properties& properties) {
  constexpr std::string_view kPrefix = "by_duration:";
  const std::string strategy = property_or(properties, "auto.offset.reset", "");
  if (!strategy.starts_with(kPrefix)) return std::nullopt;
  const auto duration_ms = parse_duration_ms(strategy.substr(kPrefix.size()));
  return duration_ms && *duration_ms >= 0 ? std::optional(*duration_ms) : std::nullopt;
}

void warn_ignored_property(std::string_view name, std::string_view reason) {
  static std::set<std::string> warned;
  if (warned.emplace(name).second) fmt::print(stderr, "WARN Ignoring the property '{}': {}.\n", name, reason);
}

}  // namespace penstock::cli
