#include "cli/perf/measure.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace penstock::perf {

namespace {

struct Counter {
  std::string_view client;  // Empty: both kinds have it.
  const char* of_librdkafka;
  std::string_view group;  // Between the kind of client and "-metrics".
  std::string_view name;
};

constexpr Counter kCounters[] = {
    {"", "tx", "", "request-total"},
    {"", "rx", "", "response-total"},
    {"", "tx_bytes", "", "outgoing-byte-total"},
    {"", "rx_bytes", "", "incoming-byte-total"},
    {"producer", "txmsgs", "", "record-send-total"},
    {"consumer", "rxmsgs", "-fetch-manager", "records-consumed-total"},
    {"consumer", "rxmsg_bytes", "-fetch-manager", "bytes-consumed-total"},
};

}  // namespace

std::int64_t now_us() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::microseconds>(now).count();
}

ClientMetrics read_client_metrics(std::string_view statistics) {
  const auto all = nlohmann::json::parse(statistics, nullptr, false);
  ClientMetrics metrics;
  if (!all.is_object()) return metrics;
  const std::string client = all.value("type", "");
  const std::string id = all.value("client_id", "");
  for (const Counter& counter : kCounters) {
    if (!counter.client.empty() && counter.client != client) continue;
    metrics[fmt::format("{}{}-metrics:{}:{{client-id={}}}", client, counter.group, counter.name, id)] =
        all.value(counter.of_librdkafka, 0.0);
  }
  return metrics;
}

std::string metrics_text(const ClientMetrics& metrics) {
  std::size_t width = 0;
  for (const auto& [name, value] : metrics) width = std::max(width, name.size());
  std::string text = fmt::format("\n{:<{}}   Value\n", "Metric Name", width);
  for (const auto& [name, value] : metrics) text += fmt::format("{:<{}} : {:.3f}\n", name, width, value);
  return text;
}

}  // namespace penstock::perf
