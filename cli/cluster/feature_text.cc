#include "cli/cluster/feature_text.h"

#include <charconv>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/framework/output.h"
#include "kafka/releases.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

Result<std::pair<std::string, std::int16_t>> parse_feature_level(std::string_view text) {
  const auto refuse = [text](std::string_view why) {
    return fail(Errc::kInvalidArgument, fmt::format("Can't parse feature=level string {}: {}.", text, why));
  };
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) return refuse("equals sign not found");
  const std::string number(base::trim(text.substr(equals + 1), " \t"));
  std::int16_t level = 0;
  const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), level);
  if (error != std::errc() || end != number.data() + number.size())
    return refuse(fmt::format("unable to parse {} as a short", number));
  return std::pair(std::string(base::trim(text.substr(0, equals), " \t")), level);
}

Result<> print_version_mapping(const Options& options) {
  const std::string release =
      options.value_or("release-version", *kafka::metadata_version_name(kafka::kLatestMetadataVersion));
  TRY_ASSIGN(const std::int16_t level, kafka::parse_metadata_version(release));
  print_out("metadata.version={} ({})\n", level, release);
  for (const kafka::Feature& feature : kafka::all_features())
    print_out("{}={}\n", feature.name, feature.default_level(level));
  return {};
}

Result<> print_feature_dependencies(const Options& options) {
  for (const std::string& text : options.values("feature")) {
    TRY_ASSIGN(const auto parsed, parse_feature_level(text));
    const auto& [name, level] = parsed;
    if (name == kafka::kMetadataVersionFeature) {
      const auto release = kafka::metadata_version_name(level);
      if (!release) return fail(Errc::kUnsupported, fmt::format("Unknown metadata.version {}", level));
      print_out("{}={} ({}) has no dependencies.\n", name, level, *release);
      continue;
    }
    const kafka::Feature* feature = kafka::find_feature(name);
    if (feature == nullptr) return fail(Errc::kUnsupported, "Unknown feature: " + name);
    if (level < 0 || level >= std::ssize(feature->levels))
      return fail(Errc::kUnsupported,
                  fmt::format("Feature level {} is not supported for feature {}", level, name));
    const std::int16_t needs = feature->levels[static_cast<std::size_t>(level)].needs;
    if (needs == 0) {
      print_out("{}={} has no dependencies.\n", name, level);
    } else {
      print_out("{}={} requires:\n    metadata.version={} ({})\n", name, level, needs,
                *kafka::metadata_version_name(needs));
    }
  }
  return {};
}

}  // namespace penstock::cli
