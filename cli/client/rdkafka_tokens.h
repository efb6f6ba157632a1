// Supplies librdkafka with OAUTHBEARER tokens. A command has one identity, so this applies to all of its
// handles.
//
// Threads: call these from the command's thread. Tokens are fetched on librdkafka's background thread, so
// they are also refreshed while the command waits for input.
#pragma once

#include <librdkafka/rdkafka.h>

#include <string>

#include "kafka/client/secure_transport.h"

namespace penstock::cli {

// `host` is a bootstrap server. Only the first call has an effect. REQUIRES: `security` has a token provider.
void use_tokens_in_rdkafka(const kafka::ClientSecurity& security, const std::string& host);

// Call these before and after rd_kafka_new(). They do nothing without use_tokens_in_rdkafka().
void configure_token_refresh(rd_kafka_conf_t* config);
base::Result<> start_token_refresh(rd_kafka_t* handle);

}  // namespace penstock::cli
