#include "broker/security/decision_log.h"

#include <fmt/format.h>

#include "base/metrics.h"

namespace penstock::security {

namespace {

base::Counter refusals("penstock_authorization_refusals_total", "Operations that the authorizer denied.");

constexpr std::size_t kShownBytesMax = 255;

std::string_view operation_text(Operation operation) {
  constexpr std::array kNames = {"",
                                 "Any",
                                 "All",
                                 "Read",
                                 "Write",
                                 "Create",
                                 "Delete",
                                 "Alter",
                                 "Describe",
                                 "ClusterAction",
                                 "DescribeConfigs",
                                 "AlterConfigs",
                                 "IdempotentWrite",
                                 "CreateTokens",
                                 "DescribeTokens",
                                 "TwoPhaseCommit"};
  return kNames.at(static_cast<std::size_t>(operation));
}

std::string_view operation_text(ResourceKind kind) {
  constexpr std::array kNames = {
      "", "any", "topic", "group", "cluster", "transactional-id", "delegation-token", "user-principal"};
  return kNames.at(static_cast<std::size_t>(kind));
}

// Clients choose names, and people paste these lines into a shell.
std::string shown(std::string_view name) {
  std::string text = "'";
  for (const char c : name.substr(0, kShownBytesMax)) {
    text += static_cast<unsigned char>(c) < ' ' || c == '\x7f' || c == '\'' || c == '\\' ? '?' : c;
  }
  return text + (name.size() > kShownBytesMax ? "...'" : "'");
}

std::string resource(ResourceKind kind, std::string_view name) {
  return kind == ResourceKind::kCluster ? "cluster" : fmt::format("{} {}", operation_text(kind), shown(name));
}

}  // namespace

bool DecisionLog::admit(const Access& access, base::MonoTime now) {
  refusals.add();
  const std::hash<std::string_view> hash;
  const std::size_t what =
      16 * static_cast<std::size_t>(access.kind) + static_cast<std::size_t>(access.operation);
  auto& place = silent_until_[(31 * hash(access.principal) + hash(access.name) + what) % kPlaces];
  base::MonoTime until = place.load();
  return now >= until && place.compare_exchange_strong(until, now + kPause);
}

std::string describe_refusal(const Access& access) {
  return fmt::format("Principal = {} is Denied operation = {} from host = {} on resource = {}",
                     shown(access.principal), operation_text(access.operation), access.host,
                     access.is_any_name ? fmt::format("any {}", operation_text(access.kind))
                                        : resource(access.kind, access.name));
}

std::string describe_remedy(const Access& access, const Acl* denial) {
  const auto is_exact = [](std::string_view name) { return shown(name) == fmt::format("'{}'", name); };
  if (denial == nullptr) {
    // The command must not grant more than was requested, or access to another name.
    if (!is_exact(access.principal) || access.principal == "User:*" || !is_exact(access.name) ||
        (access.name == "*" && !access.is_any_name))
      return {};
    return fmt::format("--add --allow-principal {} --operation {} --{}", shown(access.principal),
                       operation_text(access.operation),
                       resource(access.kind, access.is_any_name ? "NAME" : access.name));
  }
  if (!is_exact(denial->principal) || !is_exact(denial->name)) return {};
  return fmt::format("--remove --deny-principal {} --deny-host {} --operation {} --{}{}",
                     shown(denial->principal), shown(denial->host), operation_text(denial->operation),
                     resource(denial->kind, denial->name),
                     denial->pattern == Pattern::kPrefixed ? " --resource-pattern-type prefixed" : "");
}

}  // namespace penstock::security
