#include <fmt/format.h>

#include "base/base64.h"
#include "cli/client/answer.h"
#include "cli/client/client_config.h"
#include "cli/configs/user_configs.h"
#include "cli/framework/columns.h"
#include "cli/framework/words.h"
#include "cli/kube/names.h"
#include "cli/rebalance/managed.h"
#include "cli/view/users.h"
#include "kafka/client/cluster.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kafka::acl_name;
using nlohmann::json;

constexpr const char* kMechanism = "SCRAM-SHA-512";

Names mechanisms_of(const view::User& user) {
  Names names;
  for (const auto& [mechanism, iterations] : user.passwords) names.emplace_back(kafka::scram_name(mechanism));
  return names;
}

json json_of(const view::User& user) {
  json one = {{"name", user.name},
              {"passwords", mechanisms_of(user)},
              {"quotas", user.quotas},
              {"acls", json::array()}};
  for (const kafka::AclBinding& acl : user.acls) {
    one["acls"].push_back({{"permission", acl_name(acl.permission)},
                           {"operation", acl_name(acl.operation)},
                           {"resource", acl_name(acl.resource)},
                           {"name", acl.name.value_or("")},
                           {"pattern", acl_name(acl.pattern)},
                           {"host", acl.host.value_or("")}});
  }
  return one;
}

Answer users_overview(const view::Users& found) {
  Answer answer{.json = {{"users", json::array()}, {"authorizer", found.has_authorizer}}, .gaps = found.gaps};
  Columns table({"NAME", "PASSWORDS", "ACLS", "QUOTAS"});
  for (const view::User& user : found.users) {
    Names quotas;
    for (const auto& [key, rate] : user.quotas) quotas.push_back(fmt::format("{}={}", key, rate));
    table.add({user.name, fmt::format("{}", fmt::join(mechanisms_of(user), ",")),
               std::to_string(user.acls.size()), fmt::format("{}", fmt::join(quotas, ","))});
    answer.json["users"].push_back(json_of(user));
  }
  answer.text = table.text();
  if (!found.has_authorizer)
    answer.hint = "The cluster has no authorizer, so every client that can connect has full access.";
  return answer;
}

Task<Result<Answer>> list_users(Asked asked) {
  const view::Users found = co_await view::read_users(asked.admin, std::nullopt);
  if (found.users.empty() && !found.gaps.empty()) co_return fail(found.gaps.front().why);
  co_return users_overview(found);
}

// ERRORS: there is no such user, or it is not known.
Task<Result<view::Users>> read_named(Asked asked, bool always_exists = false) {
  const std::string& name = asked.options.positional().front();
  view::Users found = co_await view::read_users(asked.admin, name);
  if (always_exists && found.users.empty() && found.gaps.empty()) found.users.push_back({.name = name});
  if (!found.users.empty()) co_return found;
  co_return fail(found.gaps.empty() ? co_await no_such(asked.admin, "USER", name) : found.gaps.front().why);
}

Task<> add_default_quotas(Asked asked, const view::User& user, Answer& answer) {
  json& rows = answer.json["users"][0]["defaultQuotas"];
  // The user's own quotas decide which defaults apply.
  if (std::ranges::count(answer.gaps, "quotas", &view::Gap::what) > 0) co_return;
  const auto defaults = co_await view::read_default_quotas(asked.admin, user);
  if (!defaults) co_return view::add_gap(answer.gaps, {"default quotas", {}, defaults.error()});
  rows = json::object();
  Columns table({"DEFAULT-QUOTA", "RATE", "APPLIES-TO"});
  for (const auto& [key, quota] : *defaults) {
    rows[key] = {{"rate", quota.rate}, {"perClientId", quota.is_per_client_id}};
    table.add({key, fmt::format("{}", quota.rate),
               quota.is_per_client_id ? "each client ID" : "all clients together"});
  }
  if (!defaults->empty()) answer.text += "\n" + table.text();
}

Task<Result<Answer>> describe_users(Asked asked) {
  // Unauthenticated clients have this user even if no password, quota or ACL names it.
  const bool always_exists = asked.options.positional().front() == "ANONYMOUS";
  CO_TRY_ASSIGN(const view::Users found, co_await read_named(asked, always_exists));
  Answer answer = users_overview(found);
  co_await add_default_quotas(asked, found.users[0], answer);
  Columns table({"PERMISSION", "OPERATION", "RESOURCE", "NAME", "PATTERN", "HOST"});
  for (const kafka::AclBinding& acl : found.users[0].acls) {
    table.add({std::string(acl_name(acl.permission)), std::string(acl_name(acl.operation)),
               std::string(acl_name(acl.resource)), acl.name.value_or(""), std::string(acl_name(acl.pattern)),
               acl.host.value_or("")});
  }
  if (!found.users[0].acls.empty()) answer.text += "\n" + table.text();
  co_return answer;
}

Task<Result<>> alter(Asked asked, base::Properties to_set, Names to_delete) {
  const std::string& name = asked.options.positional().front();
  kafka::KafkaAccessAdmin access(asked.admin);
  co_return co_await alter_user_configs(access, {.name = name,
                                                 .owner = {{"user", name}},
                                                 .to_set = std::move(to_set),
                                                 .to_delete = std::move(to_delete)});
}

// Of all mechanisms that the user has, so that the old password is good for none.
Task<Result<Answer>> set_password(Asked asked, std::string password, bool is_new) {
  const std::string& name = asked.options.positional().front();
  const view::Users found = co_await view::read_users(asked.admin, name);
  if (!found.gaps.empty() && found.gaps.front().what == "passwords") co_return fail(found.gaps.front().why);
  Names mechanisms = found.users.empty() ? Names() : mechanisms_of(found.users[0]);
  if (is_new != mechanisms.empty()) {
    co_return fail(Errc::kConflict,
                   fmt::format("user '{}' {}.\nUse {} instead.", name,
                               is_new ? "already has a password" : "has no password",
                               command_line(is_new ? "users password" : "users create", name)));
  }
  if (is_new) mechanisms = {kMechanism};
  for (const std::string& mechanism : mechanisms)
    CO_TRY(co_await alter(asked, {{mechanism, "password=" + password}}, {}));
  Answer answer{fmt::format("User {} can authenticate with {}.\n", name, fmt::join(mechanisms, " or ")),
                {{"name", name}, {"passwords", mechanisms}}};
  if (!asked.options.has("password-file")) {
    answer.text += fmt::format("Password (shown only once): {}\n", password);
    answer.json["password"] = password;
  }
  // An ACL for User:* would apply to every user.
  if (is_new && found.has_authorizer && name != "*") {
    answer.hint =
        fmt::format("To grant the user access, add ACLs. For example: {}.",
                    command_line(fmt::format("acls --add --allow-principal {} --producer --topic TOPIC",
                                             shell_word("User:" + name))));
  }
  co_return answer;
}

Task<bool> has_operator(Asked asked) {
  const view::ClusterQuery only_brokers{.topics = Names(), .patience = asked.patience};
  const auto cluster = co_await view::read_cluster(asked.admin, only_brokers);
  if (!cluster) co_return false;
  const auto broker = std::ranges::find_if_not(cluster->brokers, &view::Broker::is_down);
  if (broker == cluster->brokers.end()) co_return false;
  co_return (co_await is_managed_by_operator(asked.admin, broker->id, asked.patience)).value_or(false);
}

Task<Result<Answer>> limit(Asked asked, base::Properties to_set, Names to_delete) {
  const std::string& name = asked.options.positional().front();
  CO_TRY(co_await alter(asked, to_set, to_delete));
  Answer answer{fmt::format("Updated the quotas of user {}.\n", name),
                {{"name", name}, {"set", to_set}, {"unset", to_delete}}};
  if (co_await has_operator(asked)) {
    answer.hint =
        "If this user has a KafkaUser, the operator reverts the change. Set spec.quotas of the "
        "KafkaUser instead.";
  }
  co_return answer;
}

// What denies stays: a certificate or a token may still let the user in.
Task<Result<Answer>> erase(Asked asked) {
  CO_TRY_ASSIGN(const view::Users found, co_await read_named(asked));
  if (!found.gaps.empty()) co_return fail(found.gaps.front().why.context(found.gaps.front().what));
  const view::User& user = found.users[0];
  for (const std::string& mechanism : mechanisms_of(user)) CO_TRY(co_await alter(asked, {}, {mechanism}));
  kafka::AclBindings allowing = user.acls;
  const auto denying =
      std::erase_if(allowing, [](const auto& acl) { return acl.permission != kafka::AclPermission::kAllow; });
  kafka::KafkaAccessAdmin access(asked.admin);
  if (!allowing.empty()) CO_TRY(co_await access.delete_acls(allowing));
  Names quotas;
  for (const auto& [key, rate] : user.quotas) quotas.push_back(key);
  if (!quotas.empty()) CO_TRY(co_await alter(asked, {}, quotas));
  Answer answer{fmt::format("Deleted user {}: {}, {}, {}.\n", user.name,
                            counted(std::ssize(user.passwords), "password"),
                            counted(std::ssize(allowing), "ACL"), counted(std::ssize(quotas), "quota")),
                {{"deleted", Names{user.name}}}};
  if (denying > 0)
    answer.hint = fmt::format(
        "The user's deny ACLs were kept. Remove each with a command such as {}.",
        command_line(fmt::format("acls --remove --deny-principal {} --operation OPERATION --topic TOPIC",
                                 shell_word("User:" + user.name))));
  co_return answer;
}

// An empty name would be the default of all users.
Result<> check_name(const Options& options) {
  if (options.positional().front().empty())
    return fail(Errc::kInvalidArgument, "the user name must not be empty");
  return {};
}

Result<int> run_password(const Options& options, bool is_new) {
  TRY(check_name(options));
  std::string password;
  if (const auto file = options.value("password-file")) {
    TRY_ASSIGN(password, read_file(*file == "-" ? "/dev/stdin" : *file));
    while (password.ends_with('\n') || password.ends_with('\r')) password.pop_back();
    if (password.empty() || password.contains('\n'))
      return fail(Errc::kInvalidArgument, *file + " must contain the password on a single line");
  } else {
    base::SystemRandom random;
    for (int i = 0; i < 24; ++i) password += static_cast<char>(random.below(256));
    password = base::encode_base64url(password);
  }
  return run_answer(options, "setting the password",
                    [&](Asked asked) { return set_password(asked, password, is_new); });
}

Result<int> run_limit(const Options& options) {
  TRY(check_name(options));
  base::Properties to_set;
  Names to_delete;
  for (const std::string& word : std::span(options.positional()).subspan(1)) {
    const std::size_t equals = word.find('=');
    const std::string key = word.substr(0, equals);
    if (equals == std::string::npos || kafka::scram_mechanism(key))
      return fail(Errc::kInvalidArgument,
                  fmt::format("invalid quota '{}': expected QUOTA=NUMBER or QUOTA=none", key));
    if (word.substr(equals + 1) == "none") {
      to_delete.push_back(key);
    } else {
      to_set[key] = word.substr(equals + 1);
    }
  }
  return run_answer(options, "setting quotas", [&](Asked asked) { return limit(asked, to_set, to_delete); });
}

constexpr OptionSpec kShowOptions[] = {PENSTOCK_SHOW_OPTIONS};
constexpr OptionSpec kChangeOptions[] = {PENSTOCK_CHANGE_OPTIONS};
constexpr OptionSpec kPasswordOptions[] = {
    {"password-file", "FILE",
     "File that contains the password, or '-' for standard input (default: generate and print one)."},
    PENSTOCK_CHANGE_OPTIONS,
};

constexpr Verb kUsersVerbs[] = {
    {"list", "", "List users that have a password, quotas or ACLs.", "", kShowOptions,
     [](const Options& options) { return run_answer(options, "reading users", list_users); }},
    {"describe", "USER", "Show a user's SCRAM mechanisms, quotas, default quotas and ACLs.",
     "ACLs for the wildcard user * also apply to every user.", kShowOptions,
     [](const Options& options) { return run_answer(options, "reading users", describe_users); }},
    {"create", "NAME", "Create a user with a SCRAM-SHA-512 password.", "", kPasswordOptions,
     [](const Options& options) { return run_password(options, true); }},
    {"password", "USER", "Change a user's password.", "", kPasswordOptions,
     [](const Options& options) { return run_password(options, false); }},
    {"limit", "USER QUOTA=NUMBER...", "Set a user's quotas, or remove one with QUOTA=none.",
     "quotas: producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate.",
     kChangeOptions, run_limit},
    {"delete", "USER", "Delete a user's passwords, quotas and allow ACLs.", "", kChangeOptions,
     [](const Options& options) { return run_answer(options, "deleting", erase); }},
};

}  // namespace

extern const Command users_command;
const Command users_command = {
    .name = "users",
    .summary = "Manage users, their passwords and their quotas.",
    .details =
        "If a KafkaUser manages the user, the operator reverts changes made here. Edit the KafkaUser "
        "instead.",
    .verbs = kUsersVerbs,
};

}  // namespace penstock::cli
