// Validates how a topic's configs for tiered storage combine, with Kafka's rules and messages.
//
// Threads: This is a pure function.
// Source:  KIP-405, KIP-950 and KIP-1241; LogConfig of Apache Kafka 4.4.
#pragma once

#include <set>
#include <string>

#include "base/error.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/image.h"

namespace penstock::metadata {

// `before` and `after` are the topic's own configs. A change that touches no related config is accepted, so
// that a conflict with a later broker default does not block it. ERRORS: kInvalidArgument.
base::Result<> validate_tiering(const BrokerConfigView& view, const MetadataImage& image,
                                const Configs& before, const Configs& after,
                                const std::set<std::string>& touched);

}  // namespace penstock::metadata
