// A BackupTarget that calls the admin port of one broker. See docs/reference/admin-api.md.
#pragma once

#include <memory>
#include <string>

#include "base/net/http_client.h"
#include "cli/backup/target.h"

namespace penstock::cli::backups {

struct BrokerAddress {
  net::HttpUrl url;
  std::string token{};  // If it is empty, none is sent.
};

// If the broker requires TLS, the runtime's transport must add it.
std::unique_ptr<BackupTarget> make_broker_target(Runtime runtime, BrokerAddress address,
                                                 const Following& following);

struct BrokerSettings {
  std::string url{};
  std::string token_file{};     // It may be empty.
  std::string tls_directory{};  // It is empty, or has the files of penstock.nodes.tls.dir.
};

// Reads the files, but does not connect. ERRORS: kInvalidArgument naming the option, and those of reading.
base::Result<std::unique_ptr<BackupTarget>> open_broker_target(Runtime runtime,
                                                               const BrokerSettings& settings,
                                                               const Following& following);

// ERRORS: kInvalidArgument if the token is empty, or cannot be sent in a header.
base::Result<std::string> checked_token(std::string_view text);

}  // namespace penstock::cli::backups
