#include "broker/server/metrics.h"

#include <utility>

#include <fmt/core.h>

#include "base/metrics.h"
#include "broker/server/json_text.h"

namespace penstock::server {

void Metrics::add_gauges(std::string name, std::string help, std::function<std::vector<Sample>()> read) {
  gauges_.push_back({std::move(name), std::move(help), std::move(read)});
}

void Metrics::add_gauge(std::string name, std::string help, std::function<double()> read) {
  add_gauges(std::move(name), std::move(help),
             [read = std::move(read)] { return std::vector<Sample>{{.value = read()}}; });
}

std::string Metrics::text() const {
  std::string out = base::metrics_text();
  for (const Gauge& gauge : gauges_) {
    out += fmt::format("# HELP {0} {1}\n# TYPE {0} gauge\n", gauge.name, gauge.help);
    for (const Sample& sample : gauge.read()) {
      std::string labels;
      for (const auto& [name, value] : sample.labels)
        labels += fmt::format("{}{}={}", labels.empty() ? '{' : ',', name, quoted_name(value));
      out += fmt::format("{}{}{} {}\n", gauge.name, labels, labels.empty() ? "" : "}", sample.value);
    }
  }
  return out;
}

}  // namespace penstock::server
