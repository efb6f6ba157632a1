// Who may do what, and how much, as Kafka's admin protocol tells it.
//
// Threads: values. Source: KIP-140 and KIP-290 (ACLs), KIP-546 (quotas), KIP-554 (SCRAM).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "kafka/sasl/scram.h"

namespace penstock::kafka {

// As the protocol numbers them. kAny and kMatch are for filters.
enum class AclResource : std::int8_t { kAny = 1, kTopic, kGroup, kCluster, kTransactionalId, kToken, kUser };
enum class AclPattern : std::int8_t { kAny = 1, kMatch, kLiteral, kPrefixed };
enum class AclPermission : std::int8_t { kAny = 1, kDeny, kAllow };
// Nobody here needs the others but by their names.
enum class AclOperation : std::int8_t { kAny = 1 };

// "TRANSACTIONAL_ID"; "UNKNOWN" for what a newer broker may have.
template <typename Enum>
std::string_view acl_name(Enum value);
// That, or "TransactionalId".
template <typename Enum>
std::optional<Enum> acl_value(std::string_view name);

inline constexpr const char* kAclClusterName = "kafka-cluster";

// As a filter, what is left as it is here matches all.
struct AclBinding {
  AclResource resource = AclResource::kAny;
  std::optional<std::string> name{};
  AclPattern pattern = AclPattern::kAny;
  std::optional<std::string> principal{};
  std::optional<std::string> host{};
  AclOperation operation = AclOperation::kAny;
  AclPermission permission = AclPermission::kAny;

  friend auto operator<=>(const AclBinding&, const AclBinding&) = default;
};
using AclBindings = std::set<AclBinding>;

// ERRORS: kInvalidArgument when nothing of that kind is ever done to such a resource; it says what is.
base::Result<> check_operation(const AclBinding& acl);

// The iterations of each password that a user has.
using ScramPasswords = std::map<ScramMechanism, std::int32_t>;

struct NewPassword {
  std::string text;
  std::string salt;
  std::int32_t iterations = kScramIterationsMin;
};
// None to remove one.
using PasswordChanges = std::map<ScramMechanism, std::optional<NewPassword>>;

// Names by "user", "client-id" or "ip". An empty one is the default; none, in a filter, is each there is.
using QuotaOwner = std::map<std::string, std::optional<std::string>>;
using QuotaRates = std::map<std::string, double>;
// None to remove one.
using QuotaChanges = std::map<std::string, std::optional<double>>;

}  // namespace penstock::kafka
