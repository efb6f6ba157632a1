#include "cli/registry/registry_settings.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include <fmt/format.h>

#include "base/base64.h"
#include "base/disk.h"
#include "base/identity/service_call.h"
#include "base/percent_decode.h"
#include "base/rest/endpoint.h"
#include "base/text.h"

namespace penstock::registry {
namespace {

using base::Errc;
using base::fail;
using base::Result;

constexpr std::string_view kPropertyPrefix = "schema.registry.";
constexpr const char* kUserInfo = "basic.auth.user.info";
constexpr const char* kToken = "bearer.auth.token";

std::string value_of(const base::Properties& properties, std::string_view name) {
  const auto found = properties.find(name);
  return found == properties.end() ? "" : std::string(base::trim(found->second));
}

// Moves the URL's user and password to the properties, so that no message shows them.
Result<> add_url(std::string text, RegistrySettings& settings) {
  const std::size_t scheme_end = text.find("://");
  const std::size_t at = text.rfind('@');
  if (scheme_end != std::string::npos && at != std::string::npos && at > scheme_end) {
    const std::string user_info = text.substr(scheme_end + 3, at - scheme_end - 3);
    settings.properties.try_emplace(kUserInfo, base::percent_decode(user_info).value_or(user_info));
    text.erase(scheme_end + 3, user_info.size() + 1);
  }
  auto url = rest::parse_endpoint(text);
  if (!url) return fail(Errc::kInvalidArgument, fmt::format("the URL must be {}", rest::kEndpointForm));
  url->target = base::trim_end(url->target, "/");
  settings.urls.push_back(std::move(*url));
  return {};
}

Result<> check_credential_sources(const base::Properties& properties) {
  const std::string basic = value_of(properties, "basic.auth.credentials.source");
  if (!basic.empty() && basic != "USER_INFO" && basic != "URL")
    return fail(Errc::kInvalidArgument, "basic.auth.credentials.source must be USER_INFO or URL");
  const std::string bearer = value_of(properties, "bearer.auth.credentials.source");
  if (!bearer.empty() && bearer != "STATIC_TOKEN")
    return fail(Errc::kInvalidArgument, "bearer.auth.credentials.source must be STATIC_TOKEN");
  return {};
}

Result<> add_secrets(const std::string& directory, base::Disk& disk, base::Properties& properties) {
  std::error_code ignored;
  if (!std::filesystem::is_directory(directory, ignored))
    return fail(Errc::kInvalidArgument, directory + " is not a directory");
  const auto path = [&](const char* name) { return directory + "/" + name; };
  const auto has = [&](const char* name) { return std::filesystem::exists(path(name), ignored); };
  if (has("username") || has("password")) {
    TRY_ASSIGN(const std::string user, identity::read_credential_file(disk, path("username")));
    TRY_ASSIGN(const std::string password, identity::read_credential_file(disk, path("password")));
    properties[kUserInfo] = user + ":" + password;
  }
  if (has("token")) {
    TRY_ASSIGN(properties[kToken], identity::read_credential_file(disk, path("token")));
  }
  if (has("ca.crt")) {
    properties["ssl.truststore.type"] = "PEM";
    properties["ssl.truststore.location"] = path("ca.crt");
  }
  if (has("tls.crt") || has("tls.key")) {
    properties["ssl.keystore.type"] = "PEM";
    properties["ssl.keystore.location"] = path("tls.crt");
    properties["penstock.ssl.key.location"] = path("tls.key");
  }
  return {};
}

Result<std::string> authorization_headers(const base::Properties& properties) {
  const std::string user_info = value_of(properties, kUserInfo);
  if (!user_info.empty() && !value_of(properties, kToken).empty())
    return fail(Errc::kInvalidArgument, "set either a password or a bearer token, not both");
  if (!user_info.empty()) return "Authorization: Basic " + base::encode_base64(user_info) + "\r\n";
  constexpr std::pair<const char*, const char*> kBearerHeaders[] = {
      {kToken, "Authorization: Bearer "},
      {"bearer.auth.logical.cluster", "target-sr-cluster: "},
      {"bearer.auth.identity.pool.id", "Confluent-Identity-Pool-Id: "}};
  std::string headers;
  for (const auto& [property, start] : kBearerHeaders) {
    const std::string value = value_of(properties, property);
    if (std::ranges::any_of(value, [](char c) { return c < ' ' || c > '~'; }))
      return fail(Errc::kInvalidArgument, fmt::format("{} must be one line of printable ASCII", property));
    if (!value.empty()) headers += start + value + "\r\n";
  }
  return headers;
}

}  // namespace

Result<RegistrySettings> read_registry_settings(const base::Properties& properties,
                                                std::string secrets_directory) {
  RegistrySettings settings{.secrets_directory = std::move(secrets_directory)};
  for (const auto& [name, value] : properties) {
    if (name.starts_with(kPropertyPrefix)) {
      settings.properties[name.substr(kPropertyPrefix.size())] = value;
    } else if (name.starts_with("basic.auth.") || name.starts_with("bearer.auth.") ||
               name.starts_with("http.")) {
      settings.properties.try_emplace(name, value);
    }
  }
  for (std::string& url : base::split_list(value_of(settings.properties, "url")))
    TRY(add_url(std::move(url), settings));
  if (settings.urls.empty())
    return fail(Errc::kInvalidArgument, "the URL is missing; set --schema-registry or schema.registry.url");
  TRY(check_credential_sources(settings.properties));
  if (const std::string text = value_of(settings.properties, "http.read.timeout.ms"); !text.empty()) {
    std::int32_t timeout_ms = 0;
    const char* end = std::from_chars(text.data(), text.data() + text.size(), timeout_ms).ptr;
    if (timeout_ms <= 0 || end != text.data() + text.size())
      return fail(Errc::kInvalidArgument, "http.read.timeout.ms must be a positive number");
    settings.request_timeout = base::milliseconds(timeout_ms);
  }
  // A Secret can be corrected while the program runs, so it must not prevent the start.
  if (settings.secrets_directory.empty()) TRY(load_credentials(settings));
  return settings;
}

Result<RegistryCredentials> load_credentials(const RegistrySettings& settings) {
  base::PosixDisk disk;
  base::Properties properties = settings.properties;
  if (!settings.secrets_directory.empty()) TRY(add_secrets(settings.secrets_directory, disk, properties));
  RegistryCredentials credentials;
  TRY_ASSIGN(credentials.headers.text, authorization_headers(properties));
  if (std::ranges::none_of(settings.urls, &net::HttpUrl::is_tls)) return credentials;
  properties["security.protocol"] = "SSL";
  TRY_ASSIGN(credentials.tls, kafka::client_tls(properties, disk));
  return credentials;
}

}  // namespace penstock::registry
