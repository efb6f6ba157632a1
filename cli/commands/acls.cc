#include <iostream>

#include <fmt/format.h>

#include "cli/acls/acl_request.h"
#include "cli/client/admin_command.h"
#include "cli/client/blocking_admin.h"
#include "cli/client/session.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "kafka/client/access_admin.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Result;
using kafka::AccessAdmin;
using kafka::acl_name;
using kafka::AclBinding;
using kafka::AclBindings;

std::string resource_text(const AclBinding& acl) {
  return fmt::format("ResourcePattern(resourceType={}, name={}, patternType={})", acl_name(acl.resource),
                     output_name(*acl.name), acl_name(acl.pattern));
}

std::string entry_text(const AclBinding& acl) {
  return fmt::format("(principal={}, host={}, operation={}, permissionType={})", output_name(*acl.principal),
                     output_name(*acl.host), acl_name(acl.operation), acl_name(acl.permission));
}

std::string entry_lines(const AclBindings& acls) {
  std::string text;
  for (const AclBinding& acl : acls) text += fmt::format("\t{}\n", entry_text(acl));
  return text;
}

void print_acls(const AclBindings& acls, const std::optional<std::string>& principal) {
  if (principal) print_out("ACLs for principal `{}`\n", *principal);
  AclsByResource resources;
  for (const AclBinding& acl : acls)
    if (!principal || acl.principal == principal)
      resources[{acl.resource, acl.name, acl.pattern}].insert(acl);
  for (const auto& [resource, entries] : resources)
    print_out("Current ACLs for resource `{}`:\n{}\n", resource_text(resource), entry_lines(entries));
}

Task<Result<>> list_acls(AccessAdmin& admin, const AclRequest& request) {
  AclBindings all;
  for (const auto& [resource, none] : request.resources) {
    CO_TRY_ASSIGN(AclBindings found, co_await admin.describe_acls(resource));
    all.merge(found);
  }
  if (request.principals.empty()) print_acls(all, std::nullopt);
  for (const std::string& principal : request.principals) print_acls(all, principal);
  co_return Result<>();
}

Task<Result<>> add_acls(AccessAdmin& admin, const AclRequest& request) {
  for (auto [resource, acls] : request.resources) {
    CO_TRY_ASSIGN(const AclBindings there, co_await admin.describe_acls(resource));
    for (const AclBinding& acl : there) {
      if (acls.erase(acl) > 0)
        print_out("Acl (pattern={}, entry={}) already exists.\n", resource_text(acl), entry_text(acl));
    }
    if (acls.empty()) continue;
    print_out("Adding ACLs for resource `{}`: \n {}\n", resource_text(resource), entry_lines(acls));
    CO_TRY(co_await admin.create_acls(acls));
  }
  co_return Result<>();
}

Task<Result<>> remove(AccessAdmin& admin, const AclRequest& request) {
  for (auto [resource, acls] : request.resources) {
    if (acls.empty()) acls.insert(resource);
    CO_TRY(co_await admin.delete_acls(acls));
  }
  co_return Result<>();
}

// Leaves those that the person wants removed.
Result<> confirm(AclsByResource& resources) {
  for (const auto& [resource, acls] : AclsByResource(resources)) {
    const std::string what =
        acls.empty() ? "delete all ACLs for" : fmt::format("remove ACLs: \n {} from", entry_lines(acls));
    print_out("Are you sure you want to {} resource filter `{}`? (y/n)\n", what, resource_text(resource));
    TRY(flush_output());
    std::string answer;
    if (!std::getline(std::cin, answer))
      return base::fail(
          base::Errc::kInvalidArgument,
          "standard input closed before the removal was confirmed; use --force to skip the confirmation");
    if (answer != "y" && answer != "Y") resources.erase(resource);
  }
  return {};
}

Result<int> run_acls(const Options& options) {
  using enum AclRequest::Action;
  TRY_ASSIGN(AclRequest request, read_acl_request(options));
  TRY_ASSIGN(auto client, admin_options_of(options));
  if (request.action == kRemove && !request.is_forced) TRY(confirm(request.resources));
  const auto work = request.action == kList ? list_acls : request.action == kAdd ? add_acls : remove;
  auto opened = BlockingAdmin::open(options, std::move(client));
  if (!opened) return exit_status(base::fail(opened.error()));
  BlockingAdmin& admin = *opened;
  kafka::KafkaAccessAdmin access(*admin);
  const auto done = admin.wait(work(access, request));
  if (!done) print_out("Error while executing ACL command: {}\n", done.error().what());
  return done ? 0 : 1;
}

}  // namespace

extern const Command acls_command;
const Command acls_command = {
    .name = "acls",
    .tool_name = "kafka-acls",
    .summary = "List, add and remove ACLs.",
    .synopsis = "--list | --add | --remove  --topic TOPIC | --group GROUP | --cluster  [options]",
    .details =
        "examples:\n"
        "  kafka-acls.sh --add --allow-principal User:shop --producer --topic orders\n"
        "  kafka-acls.sh --list --topic orders --resource-pattern-type match",
    .options = acl_options(),
    .run = run_acls,
};

}  // namespace penstock::cli
