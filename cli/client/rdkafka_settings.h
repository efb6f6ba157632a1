// Translates the properties of Kafka's Java producer and consumer to librdkafka's. Each one either gets
// Java's meaning or a warning that names it.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "cli/client/client_properties.h"

namespace penstock::cli {

struct RdKafkaSettings {
  // The three are applied in this order, so that later ones win.
  base::Properties defaults;
  base::Properties passed_through;  // The names that Java's clients do not have, which librdkafka may know.
  base::Properties translated;
  bool is_round_robin = false;  // The producer needs a partitioner that librdkafka does not have.
  std::vector<std::string> warnings;
};

// `properties` have passed validate_client_properties().
// ERRORS: kUnsupported for a property that is unsafe to ignore.
base::Result<RdKafkaSettings> translate_for_rdkafka(ClientType client, const base::Properties& properties);

}  // namespace penstock::cli
