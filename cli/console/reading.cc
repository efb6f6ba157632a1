#include "cli/console/reading.h"

#include <charconv>
#include <cmath>
#include <optional>
#include <utility>

namespace penstock::console {

namespace {

constexpr std::pair<std::string_view, double Reading::*> kSums[] = {
    {"process_start_time_seconds", &Reading::started_s},
    {"kafka_server_replicamanager_leadercount", &Reading::leaders},
    {"penstock_under_replicated_partitions", &Reading::under_replicated},
    {"penstock_offline_partitions", &Reading::offline},
    {"penstock_active_controller", &Reading::is_controller},
    {"kafka_consumergroup_lag_sum", &Reading::lag},
};
constexpr std::pair<std::string_view, double Traffic::*> kTraffic[] = {
    {"kafka_server_brokertopicmetrics_bytesin_total", &Traffic::bytes_in},
    {"kafka_server_brokertopicmetrics_bytesout_total", &Traffic::bytes_out},
    {"kafka_server_brokertopicmetrics_messagesin_total", &Traffic::records_in},
};

std::optional<double> number_of(std::string_view text) {
  if (text == "+Inf") return HUGE_VAL;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && std::isfinite(number) ? std::optional(number) : std::nullopt;
}

// Only of series whose labels have no quotes in their values.
std::string label(std::string_view line, const std::string& name) {
  std::size_t at = line.find("{" + name + "=\"");
  if (at == std::string_view::npos) at = line.find("," + name + "=\"");
  if (at == std::string_view::npos) return {};
  line.remove_prefix(at + name.size() + 3);
  return std::string(line.substr(0, line.find('"')));
}

void read_line(std::string_view line, Reading& reading) {
  const std::string_view name = line.substr(0, line.find_first_of("{ "));
  const auto value = number_of(line.substr(line.rfind(' ') + 1));
  if (!value) return;
  for (const auto& [known, field] : kSums) {
    if (name == known) reading.*field += *value;
  }
  for (const auto& [known, field] : kTraffic) {
    if (name == known) reading.traffic[label(line, "topic")].*field += *value;
  }
  if (name == "penstock_request_seconds_bucket" && line.contains("api=\"Produce\"")) {
    if (const auto bound = number_of(label(line, "le"))) reading.produces[*bound] = *value;
  } else if (name == "penstock_node_info") {
    reading.cluster_id = label(line, "cluster_id");
    reading.node_id = label(line, "node_id");
  }
}

}  // namespace

Reading read_metrics(std::string_view text) {
  Reading reading;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    if (!line.starts_with('#')) read_line(line, reading);
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return reading;
}

}  // namespace penstock::console
