// What `kafka-acls` was asked to do, read from its options and checked as Kafka's tool checks it.
//
// Threads: values.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>

#include "cli/framework/options.h"
#include "kafka/client/access.h"

namespace penstock::cli {

// By a filter that names nothing but their resource.
using AclsByResource = std::map<kafka::AclBinding, kafka::AclBindings>;

struct AclRequest {
  enum class Action { kList, kAdd, kRemove };
  Action action = Action::kList;
  AclsByResource resources;          // Without ACLs: all that it has.
  std::set<std::string> principals;  // Whose are listed; empty: everybody's.
  bool is_forced = false;
};

std::span<const OptionSpec> acl_options();
// ERRORS: kInvalidArgument, in the words of Kafka's tool.
base::Result<AclRequest> read_acl_request(const Options& options);

}  // namespace penstock::cli
