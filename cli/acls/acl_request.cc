#include "cli/acls/acl_request.h"

#include <fmt/format.h>

#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/client/blocking_admin.h"
#include "cli/framework/refuse.h"

namespace penstock::cli {

using base::Result;
using kafka::AclBinding;
using kafka::AclPattern;
using kafka::AclPermission;
using kafka::AclResource;

namespace {

using NameSet = std::set<std::string>;

constexpr OptionSpec kAclOptions[] = {
    {"list", "", "List the ACLs of the given resources, or all ACLs if none is given."},
    {"add", "", "Add ACLs."},
    {"remove", "", "Remove the given ACLs. Without a principal, remove all ACLs of the resources."},
    {"topic", "TOPIC", "Topic that the ACLs apply to, or '*' for all topics. Repeatable.", 0, true},
    {"group", "GROUP", "Consumer group that the ACLs apply to, or '*' for all groups. Repeatable.", 0, true},
    {"transactional-id", "ID", "Transactional ID that the ACLs apply to, or '*' for all IDs. Repeatable.", 0,
     true},
    {"cluster", "", "Apply the ACLs to the cluster resource."},
    {"delegation-token", "ID", "", 0, true},
    {"user-principal", "USER", "", 0, true},
    {"resource-pattern-type", "TYPE",
     "Pattern type: literal or prefixed; --list and --remove also accept any and match (default literal)."},
    {"allow-principal", "User:NAME", "Principal to allow. Repeatable.", 0, true},
    {"allow-host", "ADDRESS", "IP address from which --allow-principal is allowed. Repeatable (default *).",
     0, true},
    {"deny-principal", "User:NAME", "Principal to deny. A deny ACL overrides any allow ACL. Repeatable.", 0,
     true},
    {"deny-host", "ADDRESS", "IP address from which --deny-principal is denied. Repeatable (default *).", 0,
     true},
    {"operation", "NAME",
     "Operation to allow or deny, such as Read, Write, Create or Describe. Repeatable (default All).", 0,
     true},
    {"producer", "", "Select the ACLs of a producer: Write, Describe and Create on --topic."},
    {"idempotent", "", "With --producer, also select IdempotentWrite on the cluster."},
    {"consumer", "", "Select the ACLs of a consumer: Read and Describe on --topic, and Read on --group."},
    {"principal", "User:NAME", "With --list, show only the ACLs of this principal. Repeatable.", 0, true},
    {"force", "", "Remove ACLs without asking for confirmation."},
    kBootstrapServerOption,
    kBootstrapControllerOption,
    kCommandConfigOption,
};

constexpr std::pair<const char*, AclResource> kResources[] = {
    {"topic", AclResource::kTopic},
    {"group", AclResource::kGroup},
    {"transactional-id", AclResource::kTransactionalId},
    {"delegation-token", AclResource::kToken},
    {"user-principal", AclResource::kUser}};

constexpr std::pair<const char*, const char*> kExcluded[] = {
    {"list", "producer,consumer,allow-host,allow-principal,deny-host,deny-principal"},
    {"producer", "operation,deny-principal,deny-host"},
    {"consumer", "operation,deny-principal,deny-host"}};

NameSet names_of(const Options& options, const std::string& option, NameSet otherwise = {}) {
  NameSet names;
  for (const std::string& value : options.values(option)) names.emplace(base::trim(value, " \t"));
  return names.empty() ? otherwise : names;
}

Result<> check_acl_options(const Options& options) {
  const auto has = [&](std::string_view name) { return options.has(name); };
  if (has("list") + has("add") + has("remove") != 1)
    return refuse("Command must include exactly one action: --list, --add, --remove. ");
  // Many scripts have the cluster's name behind --cluster.
  if (options.positional().size() > (has("cluster") ? 1 : 0))
    return refuse(fmt::format("unexpected argument '{}'", options.positional().back()));
  for (const auto& [option, others] : kExcluded) {
    for (const std::string& other : base::split_list(others)) {
      if (has(option) && has(other))
        return refuse(fmt::format("Option \"[{}]\" can't be used with option \"[{}]\"", option, other));
    }
  }
  if (has("principal") && !has("list"))
    return refuse("The --principal option is only available if --list is set");
  if (has("producer") && !has("topic")) return refuse("With --producer you must specify a --topic");
  if (has("idempotent") && !has("producer"))
    return refuse("The --idempotent option is only available if --producer is set");
  const bool has_more = !has("producer") && (has("cluster") || has("transactional-id"));
  if (has("consumer") && (!has("topic") || !has("group") || has_more)) {
    return refuse(
        "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id "
        "option should be specified.");
  }
  for (const char* option : {"principal", "allow-principal", "deny-principal"}) {
    for (const std::string& name : options.values(option)) {
      if (!name.contains(':'))
        return refuse("expected a string in format principalType:principalName but got " + name);
    }
  }
  return {};
}

Result<kafka::AclBindings> read_resources(const Options& options) {
  const std::string text = options.value_or("resource-pattern-type", "literal");
  const auto pattern = kafka::acl_value<AclPattern>(text);
  if (!pattern) return refuse("Unknown resource-pattern-type: " + text);
  if (options.has("add") && pattern != AclPattern::kLiteral && pattern != AclPattern::kPrefixed) {
    return refuse(fmt::format("A '--resource-pattern-type' value of '{}' is not valid when adding acls.",
                              kafka::acl_name(*pattern)));
  }
  kafka::AclBindings resources;
  for (const auto& [option, type] : kResources)
    for (const std::string& name : names_of(options, option)) resources.insert({type, name, *pattern});
  if (options.has("idempotent") || (options.has("cluster") && pattern == AclPattern::kLiteral))
    resources.insert({AclResource::kCluster, kafka::kAclClusterName, AclPattern::kLiteral});
  if (!resources.empty()) return resources;
  if (options.has("list")) return kafka::AclBindings{AclBinding()};
  return refuse(
      "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or "
      "--delegation-token <Delegation Token ID>");
}

// None: the roles have nothing to do with such a resource.
NameSet operations_on(const Options& options, AclResource type) {
  const bool writes = options.has("producer");
  const bool reads = options.has("consumer");
  if (!writes && !reads) return names_of(options, "operation", {"All"});
  NameSet names;
  if (writes && type == AclResource::kTopic) names = {"Write", "Create"};
  if (writes && type == AclResource::kTransactionalId) names = {"Write"};
  if (reads && (type == AclResource::kTopic || type == AclResource::kGroup)) names.insert("Read");
  if (type == AclResource::kTopic || type == AclResource::kTransactionalId) names.insert("Describe");
  if (type == AclResource::kCluster && options.has("idempotent")) names = {"IdempotentWrite"};
  return names;
}

// `acl`: with its resource and operation.
void add_for_principals(const Options& options, AclBinding acl, kafka::AclBindings& acls) {
  for (const std::string word : {"allow", "deny"}) {
    acl.permission = *kafka::acl_value<AclPermission>(word);
    for (const std::string& principal : names_of(options, word + "-principal")) {
      for (const std::string& host : names_of(options, word + "-host", {"*"})) {
        acl.principal = principal;
        acl.host = host;
        acls.insert(acl);
      }
    }
  }
}

}  // namespace

std::span<const OptionSpec> acl_options() { return kAclOptions; }

Result<AclRequest> read_acl_request(const Options& options) {
  TRY(check_acl_options(options));
  AclRequest request;
  if (options.has("add")) request.action = AclRequest::Action::kAdd;
  if (options.has("remove")) request.action = AclRequest::Action::kRemove;
  request.principals = names_of(options, "principal");
  request.is_forced = options.has("force");
  TRY_ASSIGN(const kafka::AclBindings resources, read_resources(options));
  for (const AclBinding& resource : resources) {
    for (const std::string& name : operations_on(options, resource.resource)) {
      AclBinding acl = resource;
      acl.operation = kafka::acl_value<kafka::AclOperation>(name).value_or(kafka::AclOperation::kAny);
      TRY(kafka::check_operation(acl));
      add_for_principals(options, acl, request.resources[resource]);
    }
  }
  if (options.has("add") && !options.has("allow-principal") && !options.has("deny-principal"))
    return refuse("You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
  return request;
}

}  // namespace penstock::cli
