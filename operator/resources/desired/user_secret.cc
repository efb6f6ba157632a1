#include "operator/resources/desired/user_secret.h"

#include <algorithm>
#include <sstream>

#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/schema/diff.h"
#include "operator/resources/schema/inherited_metadata.h"

namespace penstock::resources {
namespace {

using Entries = std::map<std::string, std::string>;

// The operator's own begin with a dot: hidden, where the Secret is mounted.
constexpr std::pair<const char*, std::string Credentials::*> kEntries[] = {
    {"password", &Credentials::password},
    {"tls.crt", &Credentials::certificate},
    {"tls.key", &Credentials::key},
    {".digest", &Credentials::digest},
    {".next-password", &Credentials::next_password},
    {".rotation", &Credentials::rotation},
    {".revocation", &Credentials::revocation}};
constexpr const char* kRotatedEntry = ".rotated-at";
constexpr const char* kFirstIssuedEntry = ".first-issued-at";
constexpr const char* kMechanismEntry = "sasl.mechanism";
// With PLAIN, this names the SCRAM credential that holds the password.
constexpr const char* kStoredMechanismEntry = ".scram-mechanism";
// The labels that the resource asked for, which go when it does no more.
constexpr const char* kLabelsAnnotation = "penstock.dev/labels";

std::string escaped_among(std::string_view text, std::string_view special) {
  std::string out;
  for (const char c : text) {
    if (c == '\r') continue;
    if (special.contains(c)) out += '\\';
    out += c == '\n' ? 'n' : c;
  }
  return out;
}

bool uses_plain(const KafkaUser& user, const Json& listener) {
  return user.identity.has_password() && accepts_authentication(listener, "Plain") &&
         (user.prefers_plain || !accepts_authentication(listener, "ScramSha512"));
}

// Those that are both an entry and a property.
Entries settings_of(const KafkaUser& user, const Json& listener, const Credentials& credentials) {
  const bool has_tls = kube::flag_at(listener, "/tls", true);
  Entries settings = {{"bootstrap.servers", kube::text_at(listener, "/bootstrapServers")},
                      {"security.protocol", security_protocol(has_tls, user.identity.has_password())}};
  if (!user.identity.has_password()) return settings;
  const bool is_plain = uses_plain(user, listener);
  const std::string login_module = is_plain ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
  settings[kMechanismEntry] = is_plain ? "PLAIN" : kafka::scram_name(credentials.mechanism);
  settings["sasl.jaas.config"] = "org.apache.kafka.common.security." + login_module +
                                 " required username=\"" + user.identity.name + "\" password=\"" +
                                 escaped_among(credentials.password, "\\\"") + "\";";
  return settings;
}

// It names no other file, so it may be mounted anywhere.
std::string properties_of(Entries settings, const std::string& trusted, const Credentials& credentials) {
  if (!trusted.empty()) {
    settings["ssl.truststore.type"] = "PEM";
    settings["ssl.truststore.certificates"] = trusted;
  }
  if (!credentials.key.empty()) {
    settings["ssl.keystore.type"] = "PEM";
    settings["ssl.keystore.certificate.chain"] = credentials.certificate;
    settings["ssl.keystore.key"] = credentials.key;
  }
  std::string text;
  for (const auto& [name, value] : settings) text += name + "=" + escaped_among(value, "\\\n") + "\n";
  return text;
}

Entries entries_of(const KafkaUser& user, const Json& listener, const Credentials& credentials) {
  Entries entries = settings_of(user, listener, credentials);
  const std::string trusted = kube::text_at(listener, "/caCertificate");
  entries.emplace("client.properties", properties_of(entries, trusted, credentials) +
                                           "request.timeout.ms=" + std::to_string(kClientTimeoutMs) + "\n");
  entries["type"] = "kafka";
  entries["provider"] = "penstock";
  entries["ca.crt"] = trusted;
  if (user.identity.has_password()) entries["username"] = user.identity.name;
  for (const auto& [name, member] : kEntries) entries[name] = credentials.*member;
  if (uses_plain(user, listener)) entries[kStoredMechanismEntry] = kafka::scram_name(credentials.mechanism);
  if (credentials.rotated_ms) entries[kRotatedEntry] = kube::rfc3339(*credentials.rotated_ms);
  if (credentials.first_issued_ms) entries[kFirstIssuedEntry] = kube::rfc3339(*credentials.first_issued_ms);
  // As Spring, Quarkus and those who come from Strimzi call them.
  static constexpr std::pair<const char*, const char*> kOtherNames[] = {
      {"bootstrap-servers", "bootstrap.servers"},
      {"bootstrapServers", "bootstrap.servers"},
      {"securityProtocol", "security.protocol"},
      {"saslMechanism", kMechanismEntry},
      {"user", "username"},
      {"user.crt", "tls.crt"},
      {"user.key", "tls.key"},
      {"ssl.truststore.crt", "ca.crt"}};
  for (const auto& [other, name] : kOtherNames) entries[other] = entries[name];
  return entries;
}

}  // namespace

bool accepts_authentication(const Json& listener, const std::string& type) {
  const Json& types = kube::list_at(listener, "/authentication");
  return std::find(types.begin(), types.end(), type) != types.end();
}

std::string client_mechanism(const Json& secret) { return kube::secret_entry(secret, kMechanismEntry); }

Credentials read_credentials(const Json* secret) {
  Credentials credentials;
  if (secret == nullptr) return credentials;
  const auto entry = [&](const char* name) { return kube::secret_entry(*secret, name); };
  for (const auto& [name, member] : kEntries) credentials.*member = entry(name);
  for (const char* name : {kMechanismEntry, kStoredMechanismEntry})
    credentials.mechanism = kafka::scram_mechanism(entry(name)).value_or(credentials.mechanism);
  credentials.rotated_ms = kube::parse_rfc3339(entry(kRotatedEntry));
  credentials.first_issued_ms = kube::parse_rfc3339(entry(kFirstIssuedEntry));
  return credentials;
}

Json build_user_secret(const KafkaUser& user, const Json& listener, const Credentials& credentials) {
  Json secret = {{"apiVersion", "v1"}, {"kind", "Secret"}, {"type", "servicebinding.io/kafka"}};
  Json& meta = secret["metadata"] = {{"name", user.secret_name}, {"namespace", user.meta.ns}};
  meta["labels"] = user.secret_labels;
  meta["labels"].emplace(kManagedByLabel, kManagedByValue);
  std::string labels;
  for (const auto& [name, value] : meta["labels"].items()) labels += (labels.empty() ? "" : " ") + name;
  meta["annotations"] = {{kUserAnnotation, user.meta.name}, {kLabelsAnnotation, labels}};
  meta["ownerReferences"][0] = {{"apiVersion", "penstock.dev/v1alpha1"},
                                {"kind", "KafkaUser"},
                                {"name", user.meta.name},
                                {"uid", user.meta.uid},
                                {"controller", true}};
  for (const auto& [name, value] : entries_of(user, listener, credentials))
    if (!value.empty()) secret["data"][name] = base::encode_base64(value);
  InheritedMetadata requested;
  requested.groups["annotations"] = user.secret_annotations;
  requested.add_to(secret);
  return secret;
}

Json user_secret_patch(const Json& live, const Json& wanted) {
  Json next = live;
  std::istringstream former(kube::annotation_of(live, kLabelsAnnotation));
  for (std::string label; former >> label;) next["metadata"]["labels"].merge_patch({{label, nullptr}});
  // This removes the annotations that the resource requested before, and keeps those that others have set.
  if (const Json removal = InheritedMetadata().patch_for(live); !removal.empty()) next.merge_patch(removal);
  next["metadata"].merge_patch(wanted["metadata"]);
  next["data"] = wanted["data"];
  Json patch = merge_patch_between(live, next);
  if (!patch.empty()) patch["metadata"]["resourceVersion"] = kube::text_at(live, "/metadata/resourceVersion");
  return patch;
}

}  // namespace penstock::resources
