// Translates Strimzi's Kafka, KafkaNodePool, KafkaTopic and KafkaUser resources into Penstock's.
//
// Every field of the input is either translated or named in a finding. Where security cannot be expressed,
// the result is stricter than the input, or the import fails. Each result has passed
// resources::check_spec().
//
// Bounds: time and memory are proportional to the input, times its number of Kafka resources.
// Errors: they are findings with Severity::kError.
// Threads: pure functions.
// Source: the CRDs kafka.strimzi.io/v1beta2 of Strimzi 0.45, and kafka.strimzi.io/v1 of Strimzi 1.2.
#pragma once

#include <span>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "cli/import/translation.h"

namespace penstock::importer::strimzi {

inline constexpr const char* kApiGroup = "kafka.strimzi.io";

// Reads the manifests of a file. An invalid document that is not of an imported kind is skipped with a
// finding. ERRORS: those of resources::parse_manifest().
base::Result<> read_manifests(const std::string& file, std::string_view bytes, std::vector<Input>& inputs,
                              std::vector<Finding>& findings);

// `findings` are those of reading the inputs.
Translation translate(std::span<const Input> inputs, const ImportOptions& options,
                      std::vector<Finding> findings = {});

// Returns the namespaces that a Kafka resource tells its Topic Operator and User Operator to watch.
std::vector<std::string> watched_namespaces(const nlohmann::json& kafka);

}  // namespace penstock::importer::strimzi
