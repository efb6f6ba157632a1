// Which versions of Kafka's APIs each node has, as Kafka's tools print it.
//
// Threads: one; calls block.
#pragma once

#include <string>

#include "base/error.h"
#include "cli/client/blocking_admin.h"
#include "kafka/messages/api_versions_response.h"

namespace penstock::cli {

// Writes to stdout, node by node. What a node refuses is written too. ERRORS: there is no list of nodes.
base::Result<> print_node_versions(BlockingAdmin& admin);

// Of whichever node the client is connected to, with its features.
base::Result<kafka::ApiVersionsResponse> ask_versions(BlockingAdmin& admin);

// "(\n\tProduce(0): 0 to 13 [usable: 13],\n\t...\n)": by number, also what the node lacks.
std::string versions_text(const kafka::ApiVersionsResponse& response);

}  // namespace penstock::cli
