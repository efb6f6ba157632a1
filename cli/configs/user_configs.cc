#include "cli/configs/user_configs.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "cli/framework/output.h"
#include "cli/framework/refuse.h"

namespace penstock::cli {

using aio::Task;
using base::Result;

namespace {

using Texts = std::vector<std::string>;

// As Java prints it: 1024.0, 1.048576E7.
std::string rate_text(double rate) {
  if (!std::isfinite(rate)) return fmt::format("{}", rate);
  const bool is_plain = rate == 0 || (rate >= 1e-3 && rate < 1e7);
  for (int digits = 1;; ++digits) {
    const std::string text =
        is_plain ? fmt::format("{:.{}f}", rate, digits) : fmt::format("{:.{}E}", rate, digits);
    if (std::strtod(text.c_str(), nullptr) != rate) continue;
    const std::size_t power = text.find('E') + 1;
    return is_plain ? text : text.substr(0, power) + std::to_string(std::stoi(text.substr(power)));
  }
}

void print_quotas(const kafka::QuotaOwner& owner, const kafka::QuotaRates& rates) {
  Texts parts;
  for (const std::string type : {"user", "client-id", "ip"}) {
    if (!owner.contains(type)) continue;
    const std::string word = type == "user" ? "user-principal" : type;
    parts.push_back(owner.at(type) == "" ? "the default " + word
                                         : fmt::format("{} '{}'", word, output_name(*owner.at(type))));
  }
  Texts values;
  for (const auto& [key, rate] : rates) values.push_back(key + "=" + rate_text(rate));
  print_out("Quota configs for {} are {}\n", fmt::join(parts, ", "), fmt::join(values, ", "));
}

bool is_user_alone(const kafka::QuotaOwner& owner) { return owner.size() == 1 && owner.contains("user"); }
bool is_password(const std::string& key) { return kafka::scram_mechanism(key).has_value(); }

Result<> check_keys(const kafka::QuotaOwner& owner, Texts keys, std::string_view verb) {
  static const std::set<std::string> kOfClients = {"producer_byte_rate", "consumer_byte_rate",
                                                   "request_percentage", "controller_mutation_rate"};
  const bool is_address = owner.contains("ip");
  const bool is_user = is_user_alone(owner);
  std::erase_if(keys, [&](const std::string& key) {
    return is_address ? key == "connection_creation_rate"
                      : kOfClients.contains(key) || (is_user && is_password(key));
  });
  if (keys.empty()) return {};
  const char* kinds = is_address ? "connection quota" : is_user ? "quota and SCRAM credential" : "quota";
  const char* type = is_address ? "ips" : is_user ? "users" : "clients";
  return refuse(
      fmt::format("Only {} configs can be {} for '{}' using --bootstrap-server. Unexpected config names: {}",
                  kinds, verb, type, fmt::join(keys, ",")));
}

Result<kafka::NewPassword> read_password(const std::string& mechanism, const std::string& text) {
  base::SystemRandom random;
  kafka::NewPassword password{.text = {}, .salt = kafka::scram_nonce(random)};
  std::string count;
  if (!RE2::FullMatch(text, R"((?:iterations=(-?\d{1,9}),)?password=(.+))", &count, &password.text))
    return refuse(fmt::format(
        "Invalid credential property {}: expected [iterations=N,password=TEXT] or [password=TEXT]",
        mechanism));
  if (!count.empty() && count != "-1") password.iterations = std::stoi(count);
  if (password.iterations < kafka::kScramIterationsMin) {
    return refuse(fmt::format("Iterations {} is less than the minimum {} required for {}", count,
                              kafka::kScramIterationsMin, mechanism));
  }
  // Before minutes are spent on what no broker takes.
  if (password.iterations > kafka::kScramIterationsMax)
    return refuse(fmt::format("Too many iterations: the maximum is {}", kafka::kScramIterationsMax));
  return password;
}

Task<Result<>> alter_passwords(kafka::AccessAdmin& admin, const ConfigRequest& request) {
  kafka::PasswordChanges changes;
  for (const std::string& key : request.to_delete) changes.try_emplace(*kafka::scram_mechanism(key));
  for (const auto& [key, text] : request.to_set) {
    CO_TRY_ASSIGN(changes[*kafka::scram_mechanism(key)], read_password(key, text));
  }
  co_return co_await admin.alter_passwords(*request.name, std::move(changes));
}

Task<Result<>> alter_quotas(kafka::AccessAdmin& admin, const ConfigRequest& request) {
  kafka::QuotaChanges changes;
  if (!request.to_delete.empty()) {
    CO_TRY_ASSIGN(const auto live, co_await admin.describe_quotas(request.owner));
    Texts missing;
    for (const std::string& key : request.to_delete) {
      if (live.empty() || !live.begin()->second.contains(key)) missing.push_back(key);
      changes.try_emplace(key);
    }
    if (!missing.empty()) co_return refuse(fmt::format("Invalid config(s): {}", fmt::join(missing, ",")));
  }
  for (const auto& [key, text] : request.to_set) {
    char* end = nullptr;
    changes[key] = std::strtod(text.c_str(), &end);
    if (text.empty() || *end != '\0')
      co_return refuse(fmt::format("Cannot parse quota configuration value for {}: {}", key, text));
  }
  co_return co_await admin.alter_quotas(request.owner, std::move(changes));
}

}  // namespace

Task<Result<>> describe_user_configs(kafka::AccessAdmin& admin, ConfigRequest request) {
  CO_TRY_ASSIGN(const auto quotas, co_await admin.describe_quotas(request.owner));
  for (const auto& [owner, rates] : quotas) print_quotas(owner, rates);
  if (!is_user_alone(request.owner) || request.name == "") co_return Result<>();
  CO_TRY_ASSIGN(const auto users, co_await admin.describe_passwords(request.name));
  for (const auto& [user, passwords] : users) {
    Texts parts;
    for (const auto& [mechanism, count] : passwords)
      parts.push_back(fmt::format("{}=iterations={}", kafka::scram_name(mechanism), count));
    print_out("SCRAM credential configs for user-principal '{}' are {}\n", output_name(user),
              fmt::join(parts, ", "));
  }
  co_return Result<>();
}

Task<Result<>> alter_user_configs(kafka::AccessAdmin& admin, ConfigRequest request) {
  Texts keys;
  for (const auto& [key, value] : request.to_set) keys.push_back(key);
  CO_TRY(check_keys(request.owner, keys, "added"));
  CO_TRY(check_keys(request.owner, request.to_delete, "deleted"));
  for (const std::string& key : request.to_delete) {
    if (request.to_set.contains(key)) co_return refuse(key + " cannot be both added and deleted");
    keys.push_back(key);
  }
  if (std::ranges::none_of(keys, is_password)) co_return co_await alter_quotas(admin, request);
  if (request.name == "") {
    co_return refuse(
        "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using "
        "--bootstrap-server.");
  }
  if (std::ranges::all_of(keys, is_password)) co_return co_await alter_passwords(admin, request);
  co_return refuse(
      "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using "
      "--bootstrap-server.");
}

}  // namespace penstock::cli
