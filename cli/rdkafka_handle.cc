#include "cli/rdkafka_handle.h"

#include <netdb.h>

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "cli/client_error.h"
#include "cli/tunnel/detour.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::size_t kErrorTextBytes = 512;

// Names of Java's clients that have no meaning here.
constexpr std::array<std::string_view, 9> kIgnored = {
    "key.serializer",   "value.serializer", "key.deserializer",    "value.deserializer", "max.block.ms",
    "max.poll.records", "metric.reporters", "interceptor.classes", "partitioner.class"};

// What Java's clients call it, and librdkafka.
constexpr std::pair<std::string_view, const char*> kRenamed[] = {
    {"max.request.size", "message.max.bytes"},
};

void on_error(rd_kafka_t*, int, const char* reason, void*) { report_client_error(reason); }
// The errors that matter come to on_error(); the log repeats them for every address and retry.
void on_log(const rd_kafka_t*, int, const char*, const char*) {}

// As getaddrinfo(), and without a node as freeaddrinfo().
int resolve_by_detour(const char* node, const char* service, const addrinfo* hints, addrinfo** found, void*) {
  if (node == nullptr) {
    ::freeaddrinfo(*found);
    return 0;
  }
  const std::optional<int> other = detour_of(node, std::atoi(service));
  if (!other) return ::getaddrinfo(node, service, hints, found);
  return *other == 0 ? EAI_AGAIN : ::getaddrinfo("127.0.0.1", std::to_string(*other).c_str(), hints, found);
}

}  // namespace

void report_client_error(std::string_view text) {
  static std::set<std::string, std::less<>> said;
  const std::string told = explain_client_error(text);
  if (!told.empty() && said.size() < 100 && said.insert(told).second) fmt::print(stderr, "WARN {}\n", told);
}

RdKafkaConfig::RdKafkaConfig() : conf_(rd_kafka_conf_new()) {
  rd_kafka_conf_set_error_cb(conf_.get(), on_error);
  rd_kafka_conf_set_log_cb(conf_.get(), on_log);
  if (detour_bootstrap()) rd_kafka_conf_set_resolve_cb(conf_.get(), resolve_by_detour);
}

Result<> RdKafkaConfig::set(const std::string& name, const std::string& value) {
  char text[kErrorTextBytes];
  if (rd_kafka_conf_set(conf_.get(), name.c_str(), value.c_str(), text, sizeof text) == RD_KAFKA_CONF_OK)
    return {};
  return fail(Errc::kInvalidArgument, text);
}

Result<> RdKafkaConfig::set_java(const base::Properties& properties) {
  for (const auto& [name, value] : properties) {
    if (std::ranges::find(kIgnored, name) != kIgnored.end()) continue;
    const auto* renamed = std::ranges::find(kRenamed, name, &std::pair<std::string_view, const char*>::first);
    const char* own_name = renamed == std::end(kRenamed) ? name.c_str() : renamed->second;
    char text[kErrorTextBytes];
    const auto result = rd_kafka_conf_set(conf_.get(), own_name, value.c_str(), text, sizeof text);
    if (result == RD_KAFKA_CONF_UNKNOWN) {
      fmt::print(stderr, "WARN the configuration '{}' is not known here and is left out\n", name);
    } else if (result != RD_KAFKA_CONF_OK) {
      return fail(Errc::kInvalidArgument, text);
    }
  }
  return {};
}

Result<KafkaHandle> RdKafkaConfig::make(rd_kafka_type_t type) {
  char text[kErrorTextBytes];
  KafkaHandle handle(rd_kafka_new(type, conf_.get(), text, sizeof text));
  if (!handle) return fail(Errc::kInvalidArgument, text);
  (void)conf_.release();  // It belongs to the handle now.
  return handle;
}

}  // namespace penstock::cli
