#include "cli/bundle/redactor.h"

#include <re2/re2.h>

#include <nlohmann/json.hpp>

#include "operator/kube/object/object.h"

namespace penstock::cli {

using nlohmann::json;

namespace {

// Shorter ones are words that mean something else elsewhere.
constexpr std::size_t kSecretBytesMin = 4;

// How a name ends whose value is a secret; not "secretName", "token.file" or "topologyKey".
constexpr const char* kSecretName =
    R"((?:password|passwd|passphrase|pwd|[._-]pass|secret|token|credentials?|jaas[._]config|storage_key|)"
    R"(auth[._]user[._]info|(?:api|access|private|secret|master|keystore|license)[._-]?key(?:[._-]?id)?))";

bool is_secret_name(const std::string& name) {
  static const RE2 kPattern(std::string("(?i)") + kSecretName + "$");
  return RE2::PartialMatch(name, kPattern);
}

// NAME=VALUE, NAME: VALUE or <NAME>VALUE, to the end of the line: a value may have anything in it. It goes on
// in the indented lines below a name, as in YAML, and behind a backslash, as in properties.
const RE2& assignment() {
  static const RE2 kPattern(std::string("(?i)(") + kSecretName + R"(\\?["']?[ \t]*[=:>][ \t]*))" +
                                R"(((?:[|>][-+]?)?(?:\s*\n[ \t]+[^\n]+)+|(?:[^\n]*\\\r?\n)*[^\n]+))",
                            RE2::Latin1);
  return kPattern;
}

// -NAME VALUE within a line of a shell, likewise.
const RE2& option() {
  static const RE2 kPattern(std::string(R"((?i)((?:^|[\s"'])(?:-pass|-[\w.-]*)") + kSecretName +
                                R"()["']?(?:[ \t]|\\\n)+)([^\n]+))",
                            RE2::Latin1);
  return kPattern;
}

}  // namespace

void Redactor::remember(const json& value) {
  if (value.is_structured() || value.is_null() || value.is_boolean()) return;
  const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  if (text.size() >= kSecretBytesMin) secrets_.insert(text);
  // The passwords of a JAAS configuration.
  static const RE2 kQuoted(R"re((?i)(?:password|secret|token|user_\S+)\s*=\s*"([^"]{4,})")re");
  re2::StringPiece rest(text);
  for (std::string quoted; RE2::FindAndConsume(&rest, kQuoted, &quoted);) secrets_.insert(quoted);
}

void Redactor::learn_from(const std::string& text) {
  re2::StringPiece rest(text);
  for (std::string name, value; RE2::FindAndConsume(&rest, assignment(), &name, &value);) remember(value);
  // The word alone may turn up in a log; behind it there may be further options.
  static const RE2 kWord(R"re("([^"]*)"|'([^']*)'|([^\s"';]+))re", RE2::Latin1);
  rest = text;
  for (re2::StringPiece name, line; RE2::FindAndConsume(&rest, option(), &name, &line);) {
    std::string in_double, in_single, bare;
    if (!line.starts_with("-") && RE2::Consume(&line, kWord, &in_double, &in_single, &bare))
      remember(in_double + in_single + bare);
    rest = re2::StringPiece(line.data(), line.size() + rest.size());
  }
}

// People choose these keys, so one in camelCase need not name a Secret.
void Redactor::clean_free_map(json& map) {
  for (auto& item : map.items()) {
    if (!is_secret_name(item.key()) || !item.value().is_string()) continue;
    remember(item.value());
    item.value() = kMark;
  }
}

// Nobody knows what a variable of somebody else's is.
void Redactor::clean_variable(json& variable) {
  if (!variable.is_object() || !variable.contains("value")) return;
  const std::string name = kube::text_at(variable, "/name");
  if (is_secret_name(name)) remember(variable["value"]);
  if (is_secret_name(name) || !name.starts_with("PENSTOCK_")) variable["value"] = kMark;
}

// Each plugin names its own credentials, and its errors can quote records and the values of Secrets.
void Redactor::clean_connector(json& connector) {
  static const RE2 kHarmless(R"((?:.*\.)?(?:converter|type|topics?|mode|enable|ms|transforms))");
  if (!kube::object_at(connector, "/spec/config").empty()) {
    for (auto& item : connector["spec"]["config"].items()) {
      if (is_secret_name(item.key())) remember(item.value());
      if (!RE2::FullMatch(item.key(), kHarmless)) item.value() = kMark;
    }
  }
  if (connector.contains("status")) clean_errors(connector["status"]);
}

void Redactor::clean_errors(json& node) {
  if (!node.is_structured()) return;
  for (auto& item : node.items()) {
    if (item.key() != "cause" && item.key() != "lastCause" && item.key() != "message") {
      clean_errors(item.value());
      continue;
    }
    remember(item.value());
    item.value() = kMark;
  }
}

void Redactor::clean(json& node) {
  if (node.is_string()) learn_from(node.get_ref<const std::string&>());
  if (node.is_array()) {
    for (std::size_t i = 0; i < node.size(); ++i) {
      // "--password", "VALUE"
      const std::string before = i > 0 && node[i - 1].is_string() ? node[i - 1].get<std::string>() : "";
      if (before.starts_with('-') && !before.contains('=') && is_secret_name(before)) {
        remember(node[i]);
        node[i] = kMark;
      }
      clean(node[i]);
    }
  }
  if (!node.is_object()) return;
  if (kube::text_at(node, "/kind") == "KafkaConnector" && node.contains("spec")) clean_connector(node);
  if (kube::text_at(node, "/involvedObject/kind") == "KafkaConnector") node["message"] = kMark;
  // Both repeat the object.
  node.erase("managedFields");
  node.erase("kubectl.kubernetes.io/last-applied-configuration");
  static const RE2 kHeader("(?i)(?:proxy-)?authorization|cookie");
  const std::string name = kube::text_at(node, "/name");
  const bool is_secret_pair = is_secret_name(name) || RE2::FullMatch(name, kHeader);
  for (auto& item : node.items()) {
    json& value = item.value();
    if (item.key() == "env" && value.is_array()) {
      for (json& variable : value) clean_variable(variable);
    }
    if (value.is_object() && (item.key() == "annotations" || item.key() == "data")) clean_free_map(value);
    // Fields in camelCase, as "clientsCASecret", name a Secret.
    const bool is_reference = item.key().ends_with("Secret") && !item.key().contains('.');
    const bool is_secret =
        (is_secret_name(item.key()) && !is_reference) || (is_secret_pair && item.key() == "value");
    if (is_secret && (value.is_string() || value.is_number())) {
      if (value != kMark) remember(value);
      value = kMark;
    }
    clean(value);
  }
}

std::string Redactor::text(std::string text) const {
  // The longest first: one may be a part of another.
  std::vector<std::string> secrets(secrets_.begin(), secrets_.end());
  std::ranges::sort(secrets, std::greater<>(), &std::string::size);
  for (const std::string& secret : secrets) {
    for (std::size_t at = 0; (at = text.find(secret, at)) != std::string::npos;
         at += std::string_view(kMark).size())
      text.replace(at, secret.size(), kMark);
  }
  static const RE2 kKey(R"((?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*PRIVATE KEY-----|$))",
                        RE2::Latin1);
  // People leave @ and / in a password as they are. Only digits before a slash are a port.
  static const RE2 kLogin(R"((://)(?:[^/\s:"']+:\d*[^\d/\s"'][^\s"']*|[^/\s]+)@)", RE2::Latin1);
  // Of HTTP: in a header, in a signed URL, as curl takes a login.
  static const RE2 kOfHttp(
      R"((?i)(bearer |authorization\W{1,6}basic |[?&][\w-]*sig(?:nature)?=)[\w.~+/=%-]{8,}|)"
      R"((\s(?:-u|--user)[ =]["']?[^\s:]+:)\S+)",
      RE2::Latin1);
  RE2::GlobalReplace(&text, kKey, kMark);
  RE2::GlobalReplace(&text, kLogin, std::string("\\1") + kMark + "@");
  RE2::GlobalReplace(&text, kOfHttp, std::string("\\1\\2") + kMark);
  RE2::GlobalReplace(&text, assignment(), std::string("\\1") + kMark);
  RE2::GlobalReplace(&text, option(), std::string("\\1") + kMark);
  return text;
}

void Redactor::clean_texts(json& node) const {
  if (node.is_string()) node = text(node.get<std::string>());
  if (!node.is_structured()) return;
  for (json& one : node) clean_texts(one);
}

}  // namespace penstock::cli
