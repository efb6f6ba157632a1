// Users: Kafka has no list of them, only passwords, quotas and ACLs that name some.
//
// Threads: values; read_users() on the client's reactor.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/aio/task.h"
#include "kafka/client/access.h"
#include "kafka/client/gap.h"

namespace penstock::kafka {
class AdminClient;
}

namespace penstock::view {

struct User {
  std::string name;
  kafka::ScramPasswords passwords;
  kafka::QuotaRates quotas;  // Its own: not the defaults, nor those for some client of it.
  kafka::AclBindings acls;   // Those that name it.
};

struct Users {
  std::vector<User> users;  // By name.
  bool has_authorizer = true;
  Gaps gaps;  // "passwords", "quotas", "ACLs".
};

// One, or all.
aio::Task<Users> read_users(kafka::AdminClient& admin, std::optional<std::string> name);

struct DefaultQuota {
  double rate = 0;
  bool is_per_client_id = false;  // Otherwise all clients of the user share it.
};
// Returns, by name, the defaults that limit those clients of the user that have no quota for their client ID.
// ERRORS: those of DescribeClientQuotas.
aio::Task<base::Result<std::map<std::string, DefaultQuota>>> read_default_quotas(kafka::AdminClient& admin,
                                                                                 User user);

}  // namespace penstock::view
