#include "cli/client/rdkafka_security.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>

#include <fmt/format.h>

#include "cli/client/client_properties.h"
#include "cli/client/rdkafka_handle.h"
#include "cli/client/rdkafka_tokens.h"
#include "cli/client/session.h"
#include "kafka/client/librdkafka_properties.h"
#include "kafka/messages/metadata_request.h"
#include "kafka/messages/metadata_response.h"
#include "kafka/tls/pem_export.h"

namespace penstock::cli {

using base::Properties;
using base::Result;

namespace {

// A broker that takes longer, or is not there yet, is for librdkafka to wait for.
constexpr auto kLoginPatience = base::seconds(10);

// A file with librdkafka's names may use TLS settings that only librdkafka supports. Its password is checked
// if the admin client can connect in the same way.
Result<> check_librdkafka_password(const Properties& properties, const std::string& bootstrap) {
  if (!properties.contains("sasl.username") ||
      property_or(properties, "enable.ssl.certificate.verification", "true") != "true")
    return {};
  base::PosixDisk disk;
  const auto security = kafka::client_security(kafka::with_java_names(properties), disk);
  return security && security->login ? check_login(*security, bootstrap) : Result<>();
}

// Only of a file does librdkafka take a whole chain. This one is on no disk, and lasts as long as the
// program.
Result<std::string> as_file(const std::string& text) {
  const int file = ::memfd_create("keys", MFD_CLOEXEC);
  if (file < 0 || ::write(file, text.data(), text.size()) != std::ssize(text))
    return base::fail(
        base::Error::from_errno(errno, "failed to store TLS certificates and keys in an in-memory file"));
  return fmt::format("/proc/self/fd/{}", file);
}

Result<Properties> tls_properties(const kafka::ClientSecurity& security, const Properties& javas) {
  Properties own = {{"ssl.endpoint.identification.algorithm", security.checks_host ? "https" : "none"}};
  if (javas.contains("ssl.truststore.location") || javas.contains("ssl.truststore.certificates")) {
    TRY_ASSIGN(own["ssl.ca.location"], as_file(kafka::trusted_pem(*security.tls)));
  }
  if (const base::Secret keys = kafka::own_pem(*security.tls); !keys.text.empty()) {
    TRY_ASSIGN(const std::string path, as_file(keys.text));
    own["ssl.key.location"] = own["ssl.certificate.location"] = path;
  }
  for (const char* name : {"ssl.enabled.protocols", "ssl.cipher.suites"}) {
    if (javas.contains(name))
      report_client_error(fmt::format(
          "Ignoring the property '{}': this tool uses OpenSSL's defaults to produce and consume.", name));
  }
  return own;
}

}  // namespace

Result<> check_login(const kafka::ClientSecurity& security, const std::string& bootstrap) {
  if (!security.tls && !security.login) return {};
  AdminOptions options;
  options.security = security;
  options.call_timeout = kLoginPatience;
  options.on_retry = [](const base::Error& cause, kafka::ErrorCode) { report_client_error(cause.what()); };
  TRY_ASSIGN(options.bootstrap, kafka::parse_endpoints(bootstrap));
  Result<> done;
  run_with_admin(std::move(options), [&](kafka::AdminClient& admin) -> aio::Task<int> {
    const auto answer = co_await admin.metadata({});
    if (!answer && answer.error().code() == base::Errc::kPermissionDenied) done = base::fail(answer.error());
    co_return 0;
  });
  return done;
}

Result<Properties> secured_for_rdkafka(Properties properties, const std::string& bootstrap) {
  for (const char* name : {"sasl.username", "sasl.mechanisms", "ssl.ca.location", "ssl.key.location"}) {
    if (!properties.contains(name) || properties.contains("sasl.jaas.config")) continue;
    TRY(check_librdkafka_password(properties, bootstrap));
    return properties;
  }
  if (properties.contains("sasl.jaas.config")) properties = as_java_properties(std::move(properties));
  const Properties javas = properties;
  TRY_ASSIGN(const kafka::ClientSecurity security, take_security(properties));
  if (!security.tls && !security.login) return properties;
  TRY(check_login(security, bootstrap));
  properties["security.protocol"] =
      fmt::format("{}{}", security.login ? "sasl_" : "", security.tls ? "ssl" : "plaintext");
  if (security.tls) {
    TRY_ASSIGN(Properties tls, tls_properties(security, javas));
    properties.merge(tls);
  }
  if (security.tokens) {
    TRY_ASSIGN(const auto endpoints, kafka::parse_endpoints(bootstrap));
    use_tokens_in_rdkafka(security, endpoints.front().host);
    properties["sasl.mechanisms"] = security.login->mechanism;
  } else if (security.login) {
    if (security.login->password.text.starts_with(' '))
      return base::fail(base::Errc::kUnsupported,
                        "sasl.jaas.config: this tool does not support a password that starts with a space");
    properties["sasl.mechanisms"] = security.login->mechanism;
    properties["sasl.username"] = security.login->user;
    properties["sasl.password"] = security.login->password.text;
  }
  return properties;
}

}  // namespace penstock::cli
