// Every config of brokers and topics, as docs/reference/configs.md shows them: what it does, or why it does
// nothing here.
//
// Threads: a pure function.
#pragma once

#include <string>

namespace penstock::server {

// In Markdown.
std::string config_table();

}  // namespace penstock::server
