// Translates the config providers of Connect workers. A worker exits if a provider's class is missing, and
// passes a variable of an undeclared provider to the connector as literal text.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

constexpr std::string_view kUseMountedSecrets =
    "Use spec.secrets and ${dir:/mnt/secrets/NAME:KEY}, or ${env:NAME}.";

std::string provider_key(std::string_view alias, std::string_view rest) {
  return fmt::format("config.providers.{}.{}", alias, rest);
}

std::string kafka_provider_class(std::string_view kind) {
  return fmt::format("org.apache.kafka.common.config.provider.{}ConfigProvider", kind);
}

std::vector<std::string> declared_providers(const Json& spec) {
  return base::split_list(kube::text_at(spec, "/config/config.providers"));
}

void declare_providers(const std::vector<std::string>& aliases, Json& spec) {
  spec["config"]["config.providers"] = fmt::format("{}", fmt::join(aliases, ","));
  if (aliases.empty()) spec["config"].erase("config.providers");
}

}  // namespace

void translate_config_providers(const Field& config, bool keeps_image, Json& spec) {
  std::vector<std::string> aliases = declared_providers(spec);
  for (const std::string& alias : declared_providers(spec)) {
    const std::string key = provider_key(alias, "class");
    const std::string name = kube::text_at(config[key].peek(), "");
    if (name == "io.strimzi.kafka.EnvVarConfigProvider") {
      spec["config"][key] = kafka_provider_class("EnvVar");
      config[key].report(Severity::kNote, "Kafka's own EnvVarConfigProvider replaces this class.", kNoAction);
    } else if (!keeps_image && !name.empty() && !name.starts_with("org.apache.kafka.")) {
      config[key].report(Severity::kWarning,
                         "Apache Kafka's image lacks this config provider, so it is omitted.",
                         kUseMountedSecrets);
      for (const auto& [other, value] : config.members()) {
        if (other.starts_with(provider_key(alias, ""))) spec["config"].erase(other);
      }
      std::erase(aliases, alias);
      declare_providers(aliases, spec);
    } else if (name.starts_with("io.strimzi.kafka.Kubernetes")) {
      config[key].report(
          Severity::kWarning,
          "This config provider reads from the Kubernetes API, and the workers have a new "
          "ServiceAccount without a token.",
          "Use spec.secrets and ${dir:/mnt/secrets/NAME:KEY}. Or grant NAME-workers access, and set "
          "automountServiceAccountToken in spec.podTemplate.");
    }
  }
}

void add_builtin_providers(const Source& user, Json& spec) {
  const std::string config =
      kube::value_at(user.object(), "/spec/config").dump(-1, ' ', false, Json::error_handler_t::replace);
  std::vector<std::string> aliases = declared_providers(spec);
  for (const auto& [alias, kind] :
       Field::Choices{{"strimzienv", "EnvVar"}, {"strimzifile", "File"}, {"strimzidir", "Directory"}}) {
    if (!config.contains(fmt::format("${{{}:", alias)) || std::ranges::count(aliases, alias) > 0) continue;
    aliases.emplace_back(alias);
    declare_providers(aliases, spec);
    spec["config"][provider_key(alias, "class")] = kafka_provider_class(kind);
    if (alias == "strimzidir") spec["config"][provider_key(alias, "param.allowed.paths")] = "/opt/kafka";
  }
}

void check_provider_variables(const Field& config, const Json& spec) {
  std::vector<std::string> aliases = declared_providers(spec);
  aliases.emplace_back("env");
  for (const auto& [name, value] : config.members()) {
    const std::string text = kube::text_at(value.peek(), "");
    for (std::size_t start = text.find("${"); start != std::string::npos;
         start = text.find("${", start + 2)) {
      const std::size_t end = text.find_first_of(":}$", start + 2);
      if (end == std::string::npos || text[end] != ':') continue;
      const std::string alias = text.substr(start + 2, end - start - 2);
      if (std::ranges::count(aliases, alias) == 0) {
        value.report(Severity::kWarning, "The workers have no config provider for a variable in this value.",
                     kUseMountedSecrets);
        break;
      }
      if (!alias.starts_with("strimzi")) continue;
      value.report(
          Severity::kWarning,
          "The workers have this config provider, but not the variables and files that Strimzi itself adds.",
          "Check that spec.podTemplate provides what the value refers to.");
    }
  }
}

}  // namespace penstock::importer::strimzi
