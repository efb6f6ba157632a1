#include "base/objects/azure/credentials.h"

#include <fmt/core.h>

#include "base/aio/sleep.h"
#include "base/base64.h"
#include "base/identity/azure_identity.h"
#include "base/identity/service_call.h"
#include "base/text.h"

namespace penstock::objects::azure {

namespace {

constexpr const char* kSasName = "AZURE_STORAGE_SAS_TOKEN";
constexpr const char* kKeyName = "AZURE_STORAGE_KEY";

base::Result<identity::Credentials> parse_secret(const base::Properties& values, std::string_view place) {
  const auto invalid = [&](std::string_view why) {
    return base::fail(base::Errc::kPermissionDenied,
                      fmt::format("failed to get credentials from {}: {}", place, why));
  };
  // The Azure CLI prints both in quotes by default.
  const auto value_of = [&](const char* name) {
    return std::string(base::trim(identity::variable_or_empty(values, name), "\""));
  };
  const std::string key = value_of(kKeyName);
  std::string sas = value_of(kSasName);
  if (key.empty() == sas.empty())
    return invalid(fmt::format("expected exactly one of {} and {}", kSasName, kKeyName));
  if (!key.empty()) {
    if (base::decode_base64(key).transform(base::encode_base64) != key)
      return invalid(fmt::format("{} is not an account key in base64", kKeyName));
    return identity::Credentials{.key = {"", {key}}};
  }
  // The portal also shows a SAS after a question mark, and as a whole URL.
  if (sas.contains('?')) sas.erase(0, sas.find('?') + 1);
  if (signature_in(sas).empty() || !identity::is_visible_ascii(sas) ||
      sas.find_first_of("#;") != std::string::npos)
    return invalid(fmt::format("{} is not a SAS token, such as sv=...&sig=...", kSasName));
  return identity::Credentials{.key = {"", {}, {sas}}};
}

base::Result<identity::Credentials> read_secret_files(base::Disk& disk, const std::string& directory) {
  base::Properties values;
  for (const char* name : {kSasName, kKeyName}) {
    if (const std::string path = directory + "/" + name; disk.exists(path)) {
      TRY_ASSIGN(values[name], identity::read_credential_file(disk, path));
    }
  }
  return parse_secret(values, "the files in " + directory);
}

}  // namespace

aio::Task<base::Result<identity::Credentials>> fetch_azure_credentials(const rest::Environment& environment,
                                                                       const AzureSettings& settings,
                                                                       aio::CancelToken cancel) {
  if (settings.source == AzureSettings::Source::kEnvironment)
    co_return parse_secret(settings.variables, "the environment");
  if (settings.source == AzureSettings::Source::kFiles) {
    const auto read = [&] { return read_secret_files(environment.disk, settings.credentials_directory); };
    co_return co_await aio::run_blocking(environment.reactor, read);
  }
  CO_TRY(identity::check_token_recipient(settings.endpoint));
  co_return co_await identity::fetch_azure_token(environment, settings.variables,
                                                 "https://storage.azure.com/.default",
                                                 settings.retries.timeout, cancel);
}

std::string_view signature_in(std::string_view sas) {
  constexpr std::string_view kName = "sig=";
  for (const std::string_view parameter : base::split(sas, '&')) {
    if (parameter.starts_with(kName)) return parameter.substr(kName.size());
  }
  return {};
}

}  // namespace penstock::objects::azure
