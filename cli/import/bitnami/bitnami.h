// Translates the values of Bitnami's Kafka chart into a KafkaCluster, KafkaTopics, KafkaUsers and a
// KafkaMirror.
//
// Every value that is not empty or switched off is either translated or named in a finding. Passwords appear
// in neither. Each result has passed resources::check_spec().
//
// Bounds: the reader limits each file, and memory is proportional to the input.
// Errors: those of translate() are findings with Severity::kError.
// Threads: pure functions.
// Source: the templates and values of bitnami/kafka, versions 12 to 32.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "cli/import/translation.h"

namespace penstock::importer::bitnami {

inline constexpr int kChartVersionMin = 12;
inline constexpr int kChartVersionMax = 32;

// An empty member means that the option is not set.
struct ChartOptions {
  std::string release{};
  std::string key{};  // The chart's values are below this path, such as "kafka" or "spec.values".
  int version = 0;    // This is the chart's major version.
};

// As in Helm, the last of two duplicate keys wins, which adds a finding.
// ERRORS: those of document::read_stream(); kInvalidArgument unless the file has one mapping.
base::Result<> read_values(const std::string& file, std::string_view bytes, std::vector<Input>& inputs,
                           std::vector<Finding>& findings);

// Later inputs override earlier ones, as in Helm. `findings` are those of reading the inputs.
Translation translate(std::span<const Input> inputs, const ImportOptions& options, const ChartOptions& chart,
                      std::vector<Finding> findings = {});

}  // namespace penstock::importer::bitnami
