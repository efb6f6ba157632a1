// A BackupTarget that calls the admin port of one broker. See docs/reference/admin-api.md.
#pragma once

#include <memory>
#include <string>

#include "base/net/http_client.h"
#include "cli/backup/target.h"

namespace penstock::cli::backups {

// The broker reads every manifest from the bucket.
inline constexpr base::Duration kListTimeout = base::seconds(120);

class AdminPortTarget : public BackupTarget {
 public:
  // Returns the response of a route that the broker serves from memory, such as /v1/backup-jobs.
  virtual aio::Task<base::Result<Json>> get(std::string path) = 0;
};

struct BrokerAddress {
  net::HttpUrl url;
  std::string token{};  // If it is empty, none is sent.
  base::Duration list_timeout = kListTimeout;
};

// If the broker requires TLS, the runtime's transport must add it.
std::unique_ptr<BackupTarget> make_broker_target(Runtime runtime, BrokerAddress address,
                                                 const Following& following);

struct BrokerSettings {
  std::string url{};
  std::string token_file{};     // It may be empty.
  std::string tls_directory{};  // It is empty, or has the files of penstock.nodes.tls.dir.
  base::Duration list_timeout = kListTimeout;
};

// Reads the files, but does not connect. ERRORS: kInvalidArgument naming the option, and those of reading.
base::Result<std::unique_ptr<AdminPortTarget>> open_broker_target(Runtime runtime,
                                                                  const BrokerSettings& settings,
                                                                  const Following& following);

// ERRORS: kInvalidArgument if the token is empty, or cannot be sent in a header.
base::Result<std::string> checked_token(std::string_view text);

}  // namespace penstock::cli::backups
