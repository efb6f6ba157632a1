#include "base/identity/aws_profile.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <string>

#include <fmt/format.h>

#include "base/text.h"

namespace penstock::identity {

namespace {

constexpr std::int64_t kProfileFileBytesMax = 4 << 20;

// A setting that is nested under another has the name "OUTER.INNER".
using IniSections = std::map<std::string, base::Properties>;

std::string value_in(const base::Properties& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

bool has_any_of(const base::Properties& values, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names, [&](std::string_view name) { return !value_in(values, name).empty(); });
}

base::Result<IniSections> parse_ini(std::string_view text, const std::string& path) {
  IniSections sections;
  base::Properties* section = nullptr;
  std::string outer;  // This is the last setting without a value, under which indented ones are nested.
  std::size_t outer_indent = 0;
  int number = 0;
  for (const std::string_view raw : base::split(text, '\n')) {
    ++number;
    const std::string_view line = base::trim(raw);
    if (line.empty() || line.starts_with('#') || line.starts_with(';')) continue;
    const std::size_t indent = raw.size() - base::trim_start(raw).size();
    if (indent <= outer_indent || line.starts_with('[')) outer.clear();
    if (line.starts_with('[') && line.contains(']')) {
      const auto words = base::split_words(line.substr(1, line.find(']') - 1), " \t\"");
      section = &sections[fmt::to_string(fmt::join(words, " "))];
      continue;
    }
    const std::size_t separator = line.find_first_of("=:");
    if (section == nullptr || separator == std::string_view::npos) {
      return base::fail(
          base::Errc::kInvalidArgument,
          fmt::format("line {} of {} is neither a [section] nor a setting in one", number, path));
    }
    const std::string name = base::to_lower(base::trim(line.substr(0, separator)));
    const std::string_view value = base::trim(line.substr(separator + 1));
    (*section)[outer.empty() ? name : fmt::format("{}.{}", outer, name)] = value;
    if (outer.empty() && value.empty()) {
      outer = name;
      outer_indent = indent;
    }
  }
  return sections;
}

std::string profile_file(const base::Properties& environment, std::string_view variable,
                         std::string_view otherwise) {
  std::string path = value_in(environment, variable);
  if (path.empty()) path = otherwise;
  const std::string home = value_in(environment, "HOME");
  return path.starts_with("~/") && !home.empty() ? home + path.substr(1) : path;
}

base::Result<IniSections> read_ini(base::Disk& disk, const std::string& path) {
  if (!disk.exists(path)) return IniSections();
  TRY_ASSIGN(const base::Bytes content, base::read_file(disk, path, kProfileFileBytesMax));
  return parse_ini(base::as_text(content), path);
}

void set_unless_set(base::Properties& environment, const std::string& variable, const std::string& value) {
  if (!value.empty() && value_in(environment, variable).empty()) environment[variable] = value;
}

// A profile that assumes a role may also have keys, but those are of another identity.
base::Result<> add_profile_credentials(const std::string& name, const base::Properties& profile,
                                       base::Properties& environment) {
  const bool has_role = has_any_of(profile, {"role_arn"});
  if (has_role && has_any_of(profile, {"web_identity_token_file"})) {
    environment["AWS_ROLE_ARN"] = value_in(profile, "role_arn");
    environment["AWS_WEB_IDENTITY_TOKEN_FILE"] = value_in(profile, "web_identity_token_file");
    set_unless_set(environment, "AWS_ROLE_SESSION_NAME", value_in(profile, "role_session_name"));
    return {};
  }
  const bool has_key = has_any_of(profile, {"aws_access_key_id"});
  if (has_role || has_any_of(profile, {"sso_session", "sso_start_url"}) ||
      (!has_key && has_any_of(profile, {"credential_process", "login_session"}))) {
    return base::fail(
        base::Errc::kUnsupported,
        fmt::format("the AWS profile {0} gets its credentials through SSO, a process or another "
                    "role. Export them first: eval \"$(aws configure export-credentials "
                    "--profile {0} --format env)\"",
                    name));
  }
  if (has_key != has_any_of(profile, {"aws_secret_access_key"})) {
    return base::fail(
        base::Errc::kInvalidArgument,
        fmt::format("the AWS profile {} must have both aws_access_key_id and aws_secret_access_key", name));
  }
  if (!has_key) return {};
  // The three parts belong together, so a token in the environment must not join the profile's key.
  for (const char* part : {"aws_access_key_id", "aws_secret_access_key", "aws_session_token"})
    environment[base::to_upper(part)] = value_in(profile, part);
  return {};
}

void add_profile_settings(const base::Properties& profile, const base::Properties& services,
                          base::Properties& environment) {
  if (!has_any_of(environment, {"AWS_DEFAULT_REGION"}))
    set_unless_set(environment, "AWS_REGION", value_in(profile, "region"));
  set_unless_set(environment, "AWS_CA_BUNDLE", value_in(profile, "ca_bundle"));
  // The general variable takes precedence even over a profile's endpoint for one service.
  if (has_any_of(environment, {"AWS_ENDPOINT_URL"})) return;
  set_unless_set(environment, "AWS_ENDPOINT_URL", value_in(profile, "endpoint_url"));
  set_unless_set(environment, "AWS_ENDPOINT_URL_S3", value_in(services, "s3.endpoint_url"));
  set_unless_set(environment, "AWS_ENDPOINT_URL_STS", value_in(services, "sts.endpoint_url"));
}

}  // namespace

base::Result<base::Properties> with_aws_profile(base::Properties environment, base::Disk& disk) {
  const bool is_named = has_any_of(environment, {"AWS_PROFILE"});
  const bool has_credentials = has_any_of(environment, {"AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE"});
  if (!is_named && (has_credentials || has_any_of(environment, {"AWS_CONTAINER_CREDENTIALS_FULL_URI"})))
    return environment;
  const std::string name = is_named ? value_in(environment, "AWS_PROFILE") : "default";
  const std::string config_path = profile_file(environment, "AWS_CONFIG_FILE", "~/.aws/config");
  const std::string keys_path =
      profile_file(environment, "AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials");
  TRY_ASSIGN(IniSections config, read_ini(disk, config_path));
  TRY_ASSIGN(IniSections keys, read_ini(disk, keys_path));
  const std::string section =
      name == "default" && !config.contains("profile default") ? name : "profile " + name;
  if (is_named && !config.contains(section) && !keys.contains(name)) {
    return base::fail(
        base::Errc::kInvalidArgument,
        fmt::format("AWS_PROFILE: the profile {} is neither in {} nor in {}", name, config_path, keys_path));
  }
  base::Properties profile = std::move(keys[name]);
  if (has_any_of(profile, {"aws_access_key_id"})) profile.try_emplace("aws_session_token");
  profile.merge(config[section]);
  const std::string services = "services " + value_in(profile, "services");
  if (has_any_of(profile, {"services"}) && !config.contains(services)) {
    return base::fail(
        base::Errc::kInvalidArgument,
        fmt::format("the AWS profile {} refers to [{}], which is not in {}", name, services, config_path));
  }
  add_profile_settings(profile, config[services], environment);
  if (!has_credentials) TRY(add_profile_credentials(name, profile, environment));
  return environment;
}

}  // namespace penstock::identity
