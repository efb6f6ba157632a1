// Reads the chart's values by Helm's conventions.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/bitnami/release.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::bitnami {
namespace {

// Returns the first of the paths that the values set, or an empty string.
std::string_view first_set(const Field& values, std::string_view paths) {
  for (const std::string_view path : base::split(paths, ' ')) {
    if (!kube::value_at(values.peek(), "/" + base::replace_all(std::string(path), ".", "/")).empty())
      return path;
  }
  return {};
}

}  // namespace

Field at(const Field& parent, std::string_view path) {
  Field field = parent;
  for (const std::string_view key : base::split(path, '.')) field = field[key].unless_empty();
  return field;
}

Field either(const Field& first, const Field& second) { return first || !second ? first : second; }

Field structured(const Field& field) {
  if (field.peek().dump(-1, ' ', false, Json::error_handler_t::replace).contains("{{")) {
    field.drop(Severity::kWarning, "The value contains a Helm template, so it is not carried over.",
               "Write the rendered value into another file, and add that with -f.");
    return field.with_value(nullptr);
  }
  if (!field.peek().is_string()) return field;
  auto parsed = resources::yaml_to_json(field.text().value_or(""));
  if (!parsed) field.report(Severity::kError, "The string must contain YAML.", kCorrectInput);
  return field.with_value(parsed ? std::move(*parsed) : Json());
}

Field unquoted(const Field& field) {
  Json number = Json::parse(kube::text_at(field.peek(), ""), nullptr, false);
  if (!number.is_number_integer()) return field;
  field.take();
  return field.with_value(std::move(number));
}

std::string literal_text(const Field& field, const std::string& otherwise) {
  return field.drop_placeholder() ? otherwise : field.text().value_or(otherwise);
}

int infer_version(const Field& values) {
  constexpr std::string_view kPassVersion = "Pass --chart-version, which `helm list` shows.";
  const std::string_view older =
      first_set(values,
                "replicaCount persistence resources auth externalAccess.service affinity nodeSelector "
                "tolerations numPartitions defaultReplicationFactor logRetentionHours logRetentionBytes "
                "maxMessageBytes deleteTopicEnable autoCreateTopicsEnable");
  const std::string_view newer =
      first_set(values,
                "controller broker listeners.client listeners.external sasl tls extraConfig extraConfigYaml "
                "overrideConfiguration externalAccess.controller externalAccess.broker");
  if (!older.empty() && !newer.empty()) {
    values.report(
        Severity::kError,
        fmt::format("The chart reads {} before version 24, and {} since then, so these values are ambiguous.",
                    older, newer),
        kPassVersion);
    return 0;
  }
  const bool predates_32 =
      !first_set(values,
                 "kraft zookeeper externalZookeeper extraConfig extraConfigYaml controller.extraConfig "
                 "controller.extraConfigYaml broker.extraConfig broker.extraConfigYaml")
           .empty();
  int version =
      predates_32 &&
              first_set(values,
                        "overrideConfiguration controller.overrideConfiguration broker.overrideConfiguration")
                  .empty()
          ? 31
          : kChartVersionMax;
  if (!older.empty())
    version =
        first_set(values, "auth.jaas auth.saslMechanisms service.port externalAccess.service.port").empty()
            ? 23
            : kChartVersionMin;
  values.report(Severity::kWarning,
                fmt::format("The import assumes the defaults of chart version {}.", version), kPassVersion);
  return version;
}

Field Release::operator[](std::string_view path) const { return at(values, path); }

Field Release::global(const std::string& key) const {
  return either(at(umbrella, "global." + key), at(values, "global." + key));
}

Field Release::take_config(const std::string& key) {
  Field field = field_in(configs, key, values);
  configs.erase(key);
  return field.unless_empty();
}

}  // namespace penstock::importer::bitnami
