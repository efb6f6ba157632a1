// Chooses the image of a KafkaConnect's workers.
#include <fmt/format.h>

#include "base/config_text.h"
#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

using KafkaVersion = std::vector<std::int64_t>;

// Returns three numbers, or none if the text is not a version. Anything after a dash or an @ is ignored.
KafkaVersion parse_kafka_version(std::string_view text) {
  KafkaVersion version;
  for (const std::string_view part : base::split(text.substr(0, text.find_first_of("-@")), '.')) {
    const auto number = base::parse_config_integer(base::ConfigType::kInt, part);
    if (!number) return {};
    version.push_back(*number);
  }
  if (version.size() == 2) version.push_back(0);
  return version.size() == 3 ? version : KafkaVersion();
}

// Strimzi's tags have the form 0.45.0-kafka-3.9.0.
KafkaVersion version_in_tag(std::string_view image) {
  constexpr std::string_view kMarker = "-kafka-";
  const std::size_t start = image.rfind(kMarker);
  return start == std::string_view::npos ? KafkaVersion()
                                         : parse_kafka_version(image.substr(start + kMarker.size()));
}

}  // namespace

bool translate_worker_image(const Migration& migration, const Field& old, Json& spec) {
  const std::string built = kube::text_at(old["build"].peek(), "/output/image");
  old["build"].drop(
      Severity::kWarning,
      "The operator builds no images, so the workers run the image that Strimzi last pushed.",
      "Check spec.image and its pull secrets. To change the plugins, build the image yourself, or use "
      "spec.plugins.");
  old["plugins"].drop(Severity::kWarning, "Plugins from image volumes are not carried over.",
                      "List them in spec.plugins, each with the path of its jars. Their images need cp.");
  const std::string image = old["image"].text().value_or("");
  KafkaVersion version = parse_kafka_version(config_string(old["version"]));
  if (version.empty() && !old["version"].drop_placeholder())
    old["version"].drop(Severity::kError, "The value must be a version of Kafka, such as 4.1.0.",
                        kCorrectInput);
  if (KafkaVersion tagged = version_in_tag(image); !tagged.empty()) version = std::move(tagged);
  const KafkaVersion oldest = {3, 9, 0};
  if (!built.empty() || !image.empty()) {
    // With a build, Strimzi uses spec.image only as the base.
    spec["image"] = built.empty() ? image : built;
    if (version < oldest)
      old["version"].report(
          Severity::kWarning,
          fmt::format("The workers need Kafka 3.9 or later to become ready, and the image's version is {}.",
                      version.empty() ? "unknown" : "older"),
          "If it is older, build the image again from a newer release.");
    return true;
  }
  // Strimzi's default depends on its release, for which the brokers' version is the best evidence.
  if (version.empty() && migration.kafka != nullptr) {
    const Json& kafka = migration.kafka->object();
    version = parse_kafka_version(
        kube::text_at(kafka, "/spec/kafka/version", kube::text_at(kafka, "/status/kafkaVersion")));
  }
  if (version.empty()) version = {4, 1, 0};
  const bool is_raised = version < oldest;
  if (is_raised) version = {3, 9, 1};
  spec["image"] = fmt::format("apache/kafka:{}.{}.{}", version[0], version[1], version[2]);
  old["image"].report(
      Severity::kWarning,
      fmt::format("The resource names no image, so the workers run {}.{}", kube::text_at(spec, "/image"),
                  is_raised ? " That is an upgrade, because they need Kafka 3.9 or later." : ""),
      "Check that your connectors support that version, or set spec.image.");
  return false;
}

}  // namespace penstock::importer::strimzi
