#include "base/identity/aws_profile.h"

#include <algorithm>
#include <initializer_list>
#include <string>

#include <fmt/format.h>

#include "base/identity/aws_ini.h"
#include "base/identity/aws_source.h"
#include "base/text.h"

namespace penstock::identity {

namespace {

std::string value_in(const base::Properties& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

bool has_any_of(const base::Properties& values, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names, [&](std::string_view name) { return !value_in(values, name).empty(); });
}

std::string profile_file(const base::Properties& environment, std::string_view variable,
                         std::string_view otherwise) {
  std::string path = value_in(environment, variable);
  if (path.empty()) path = otherwise;
  const std::string home = value_in(environment, "HOME");
  return path.starts_with("~/") && !home.empty() ? home + path.substr(1) : path;
}

void set_unless_set(base::Properties& environment, const std::string& variable, const std::string& value) {
  if (!value.empty() && value_in(environment, variable).empty()) environment[variable] = value;
}

// Returns the last section [KIND NAME] of the config file, or null. The name may be quoted.
const base::Properties* find_section(const std::vector<IniSection>& config, std::string_view kind,
                                     std::string_view name) {
  const base::Properties* found = nullptr;
  for (const IniSection& section : config) {
    const std::string title = section.name == "default" ? "profile default" : section.name;
    const std::size_t space = title.find_first_of(" \t");
    if (space != std::string::npos && title.starts_with(kind) &&
        base::trim(title.substr(space), " \t\"'") == name)
      found = &section.values;
  }
  return found;
}

std::unexpected<base::Error> needs_export(const std::string& name) {
  return base::fail(base::Errc::kUnsupported,
                    fmt::format("the AWS profile {0} gets its credentials through SSO, a process or another "
                                "role. Export them first: eval \"$(aws configure export-credentials "
                                "--profile {0} --format env)\"",
                                name));
}

// The order is that of botocore's create_credential_resolver(). `profile` combines both files, and `keys` is
// its part from the credentials file.
base::Result<> add_profile_credentials(const std::string& name, const base::Properties& profile,
                                       const base::Properties& keys, base::Properties& environment) {
  if (has_any_of(environment, {"AWS_ACCESS_KEY_ID"})) return {};
  // A profile that assumes a role may also have keys, but those are of another identity.
  if (has_any_of(profile, {"role_arn"}) && !has_any_of(profile, {"web_identity_token_file"}))
    return needs_export(name);
  set_unless_set(environment, "AWS_WEB_IDENTITY_TOKEN_FILE", value_in(profile, "web_identity_token_file"));
  if (has_any_of(environment, {"AWS_WEB_IDENTITY_TOKEN_FILE"})) {
    set_unless_set(environment, "AWS_ROLE_ARN", value_in(profile, "role_arn"));
    set_unless_set(environment, "AWS_ROLE_SESSION_NAME", value_in(profile, "role_session_name"));
    return {};
  }
  if (has_any_of(profile, {"sso_account_id", "sso_role_name"})) return needs_export(name);
  const bool is_in_keys = has_any_of(keys, {"aws_access_key_id"});
  if (!is_in_keys && has_any_of(profile, {"credential_process", "login_session"})) return needs_export(name);
  const base::Properties& source = is_in_keys ? keys : profile;
  const bool has_key = has_any_of(source, {"aws_access_key_id"});
  if (has_key != has_any_of(source, {"aws_secret_access_key"})) {
    return base::fail(
        base::Errc::kInvalidArgument,
        fmt::format("the AWS profile {} must have both aws_access_key_id and aws_secret_access_key", name));
  }
  if (!has_key && has_any_of(profile, {"sso_session", "sso_start_url"})) return needs_export(name);
  if (!has_key) return {};
  // The parts belong together, so a token in the environment must not join the profile's key.
  for (const char* part :
       {"aws_access_key_id", "aws_secret_access_key", "aws_session_token", "aws_security_token"})
    environment[base::to_upper(part)] = value_in(source, part);
  return {};
}

void add_profile_settings(const base::Properties& profile, const base::Properties& services,
                          base::Properties& environment) {
  if (!has_any_of(environment, {"AWS_DEFAULT_REGION"}))
    set_unless_set(environment, "AWS_REGION", value_in(profile, "region"));
  set_unless_set(environment, "AWS_CA_BUNDLE", value_in(profile, "ca_bundle"));
  constexpr char kIgnoresEndpoints[] = "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS";
  set_unless_set(environment, kIgnoresEndpoints, value_in(profile, "ignore_configured_endpoint_urls"));
  if (base::to_lower(value_in(environment, kIgnoresEndpoints)) == "true") {
    std::erase_if(environment,
                  [](const auto& variable) { return variable.first.starts_with("AWS_ENDPOINT_URL"); });
    return;
  }
  // The general variable takes precedence even over a profile's endpoint for one service.
  if (has_any_of(environment, {"AWS_ENDPOINT_URL"})) return;
  set_unless_set(environment, "AWS_ENDPOINT_URL", value_in(profile, "endpoint_url"));
  set_unless_set(environment, "AWS_ENDPOINT_URL_S3", value_in(services, "s3.endpoint_url"));
  set_unless_set(environment, "AWS_ENDPOINT_URL_STS", value_in(services, "sts.endpoint_url"));
}

base::Result<base::Properties> apply_profile(base::Properties environment, base::Disk& disk,
                                             bool adds_credentials) {
  const char* variable = has_any_of(environment, {"AWS_PROFILE"}) ? "AWS_PROFILE" : "AWS_DEFAULT_PROFILE";
  const bool is_named = has_any_of(environment, {variable});
  const std::string name = is_named ? value_in(environment, variable) : "default";
  const std::string config_path = profile_file(environment, "AWS_CONFIG_FILE", "~/.aws/config");
  const std::string keys_path =
      profile_file(environment, "AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials");
  TRY_ASSIGN(const auto config, read_aws_ini(disk, config_path));
  TRY_ASSIGN(const auto all_keys, read_aws_ini(disk, keys_path));
  const base::Properties* section = find_section(config, "profile", name);
  const auto own_keys = std::ranges::find(all_keys, name, &IniSection::name);
  if (is_named && section == nullptr && own_keys == all_keys.end()) {
    return base::fail(
        base::Errc::kInvalidArgument,
        fmt::format("{}: the profile {} is neither in {} nor in {}", variable, name, config_path, keys_path));
  }
  const base::Properties keys = own_keys == all_keys.end() ? base::Properties() : own_keys->values;
  base::Properties profile = keys;
  if (section != nullptr) profile.insert(section->begin(), section->end());
  const base::Properties* services = find_section(config, "services", value_in(profile, "services"));
  if (has_any_of(profile, {"services"}) && services == nullptr) {
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("the AWS profile {} refers to [services {}], which is not in {}", name,
                                  value_in(profile, "services"), config_path));
  }
  add_profile_settings(profile, services == nullptr ? base::Properties() : *services, environment);
  if (adds_credentials) TRY(add_profile_credentials(name, profile, keys, environment));
  return environment;
}

}  // namespace

base::Result<base::Properties> with_aws_profile(base::Properties environment, base::Disk& disk) {
  if (has_any_of(environment, {"AWS_PROFILE", "AWS_DEFAULT_PROFILE"}) || aws_source_name(environment).empty())
    return apply_profile(std::move(environment), disk, /*adds_credentials=*/true);
  // Release 0.3 read no file in this case, so the files neither replace the identity nor fail the command.
  return apply_profile(environment, disk, /*adds_credentials=*/false).value_or(environment);
}

}  // namespace penstock::identity
