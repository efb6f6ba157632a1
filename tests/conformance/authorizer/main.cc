// Reads what Decisions.java prints, and answers its questions again. The lines:
//   world IS_OPEN SUPER_USERS
//   add ID FIELDS, remove ID
//   ask IS_ALLOWED FIELDS, any IS_ALLOWED FIELDS, find COUNT FIELDS
// FIELDS are those of an ACL; in a filter "-" picks all.
#include <iostream>
#include <sstream>

#include <fmt/format.h>

#include "broker/security/standard_authorizer.h"

namespace penstock::security {
namespace {

constexpr int kDecisionsMin = 200'000;

template <typename Read, typename As = Read>
As next(std::istream& in) {
  Read value{};
  in >> value;
  return static_cast<As>(value);
}

Acl next_fields(std::istream& in) {
  return {next<int, ResourceKind>(in), next<std::string>(in), next<int, Pattern>(in),
          next<std::string>(in),       next<std::string>(in), next<int, Operation>(in),
          next<int, Permission>(in)};
}

std::size_t count(const AclTable& table, const Acl& of) {
  const auto wanted = [](const std::string& text) {
    return text == "-" ? std::nullopt : std::optional(text);
  };
  std::size_t found = 0;
  table.find({of.kind, wanted(of.name), of.pattern, wanted(of.principal), wanted(of.host), of.operation,
              of.permission},
             [&](const auto&) { ++found; });
  return found;
}

bool run() {
  const auto table = std::make_shared<AclTable>();
  std::unique_ptr<Authorizer> authorizer;
  int decisions = 0;
  int allowed = 0;
  int different = 0;
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream in(line);
    const auto what = next<std::string>(in);
    const auto number = next<std::size_t>(in);
    std::size_t ours = number;
    if (what == "world") {
      *table = {};
      AuthorizerConfig config;
      config
          .load({{"authorizer.class.name", std::string(kStandardAuthorizer)},
                 {"allow.everyone.if.no.acl.found", number == 1 ? "true" : "false"},
                 {"super.users", next<std::string>(in)}})
          .value();
      authorizer = make_authorizer(config, [table] { return table; }).value();
    } else if (what == "add") {
      table->add({1, number}, next_fields(in));
    } else if (what == "remove") {
      table->remove({1, number});
    } else if (what == "find") {
      ours = count(*table, next_fields(in));
    } else {
      const Acl of = next_fields(in);
      ours = authorizer->authorize(
          {of.principal, of.host, of.operation, of.kind, of.name, false, what == "any"});
      ++decisions;
      allowed += ours == 1;
    }
    if (ours != number && ++different <= 20)
      fmt::print("after {} decisions ours says {}: {}\n", decisions, ours, line);
  }
  fmt::print("{} decisions, {} of them allow; {} answers differ\n", decisions, allowed, different);
  return decisions >= kDecisionsMin && different == 0;
}

}  // namespace
}  // namespace penstock::security

int main() { return penstock::security::run() ? 0 : 1; }
