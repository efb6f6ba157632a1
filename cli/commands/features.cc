#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "cli/client/admin_command.h"
#include "cli/client/blocking_admin.h"
#include "cli/client/tool_rules.h"
#include "cli/cluster/feature_text.h"
#include "cli/cluster/node_versions.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "kafka/messages/update_features_request.h"
#include "kafka/messages/update_features_response.h"
#include "kafka/releases.h"

namespace penstock::cli {

namespace {

using base::Errc;
using base::fail;
using base::Result;
using Levels = std::map<std::string, std::int16_t>;

constexpr OptionSpec kFeaturesOptions[] = {
    {"feature", "NAME=LEVEL", "Feature and its level. For disable, give only the name. Repeatable.", 0, true},
    {"release-version", "VERSION", "Use the feature levels of this Kafka release."},
    {"metadata", "VERSION", ""},
    {"unsafe", "", "Allow a downgrade that loses metadata."},
    {"dry-run", "", "Validate the change without applying it."},
    {"node-id", "ID", "With describe, the node to query (default: any node)."},
    kBootstrapServerOption,
    kBootstrapControllerOption,
    kCommandConfigOption,
};

// upgrade_type of UpdateFeatures.
constexpr std::int8_t kUpgrade = 1;
constexpr std::int8_t kSafeDowngrade = 2;
constexpr std::int8_t kUnsafeDowngrade = 3;

std::string level_text(std::string_view feature, std::int16_t level) {
  if (feature != kafka::kMetadataVersionFeature) return std::to_string(level);
  const auto name = kafka::metadata_version_name(level);
  return name ? std::string(*name) : fmt::format("UNKNOWN {}", level);
}

Result<kafka::ApiVersionsResponse> features_of(BlockingAdmin& admin, std::optional<std::int64_t> id) {
  if (!id) return ask_versions(admin);
  TRY_ASSIGN(BlockingAdmin one, admin.at(static_cast<std::int32_t>(*id)));
  return ask_versions(one);
}

Result<> describe_features(const Options& options) {
  TRY_ASSIGN(const auto id, options.number("node-id", INT32_MIN, INT32_MAX));
  if (id && *id < 0)
    return fail(Errc::kInvalidArgument, fmt::format("Invalid node id {}: must be non-negative.", *id));
  TRY_ASSIGN(BlockingAdmin admin, BlockingAdmin::open(options));
  TRY_ASSIGN(auto node, features_of(admin, id));
  Levels finalized;
  for (const auto& feature : node.finalized_features) finalized[feature.name] = feature.max_version_level;
  std::ranges::sort(node.supported_features, {}, &kafka::ApiVersionsResponse::SupportedFeatureKey::name);
  for (const auto& [name, lowest, highest] : node.supported_features) {
    print_out(
        "Feature: {:<40}  SupportedMinVersion: {:<15}  SupportedMaxVersion: {:<15}  FinalizedVersionLevel: "
        "{:<15}  Epoch: {}\n",
        name, level_text(name, lowest), level_text(name, highest), level_text(name, finalized[name]),
        node.finalized_features_epoch < 0 ? "-" : std::to_string(node.finalized_features_epoch));
  }
  return {};
}

Result<> add_level(Levels& levels, const std::string& name, std::int16_t level) {
  if (levels.emplace(name, level).second) return {};
  return fail(Errc::kInvalidArgument, fmt::format("Feature {} was specified more than once.", name));
}

Result<Levels> read_levels(const Options& options, bool is_upgrade) {
  Levels levels;
  const std::string metadata(kafka::kMetadataVersionFeature);
  if (const auto release = options.value("release-version")) {
    if (options.has("metadata") || options.has("feature"))
      return fail(Errc::kInvalidArgument, "Can not specify `release-version` with other feature flags.");
    TRY_ASSIGN(levels[metadata], kafka::parse_metadata_version(*release));
    for (const kafka::Feature& feature : kafka::all_features()) {
      const std::int16_t level = feature.default_level(levels[metadata]);
      if (!is_upgrade || level > 0) levels.emplace(feature.name, level);
    }
  }
  if (const auto release = options.value("metadata")) {
    print_out(" `metadata` flag is deprecated and may be removed in a future release.\n");
    TRY_ASSIGN(levels[metadata], kafka::parse_metadata_version(*release));
  }
  for (const std::string& text : options.values("feature")) {
    TRY_ASSIGN(const auto feature, parse_feature_level(text));
    TRY(add_level(levels, feature.first, feature.second));
  }
  return levels;
}

// Why the feature was not changed. Since Kafka 4.0 all of a request are changed or none.
std::optional<base::Error> failure_of(const Result<kafka::UpdateFeaturesResponse>& response,
                                      const std::string& name) {
  if (!response) return response.error();
  for (const auto& result : response->results) {
    if (result.feature == name && result.error_code != 0)
      return kafka::response_error(result.error_code, result.error_message);
  }
  return std::nullopt;
}

// A release stands for its levels of those features that the cluster's program has. One that it has not is at
// 0, and would have the whole change refused.
Result<> leave_out_unknown_features(BlockingAdmin& admin, Levels& levels) {
  TRY_ASSIGN(const auto node, ask_versions(admin));
  std::erase_if(levels, [&](const auto& wanted) {
    const auto is_it = [&](const auto& feature) {
      return feature.name == wanted.first && feature.max_version > 0;
    };
    if (wanted.first == kafka::kMetadataVersionFeature || std::ranges::any_of(node.supported_features, is_it))
      return false;
    if (wanted.second > 0)
      fmt::print(stderr, "WARN Skipping {}={}: the cluster does not support this feature\n", wanted.first,
                 wanted.second);
    return true;
  });
  return {};
}

Result<> update(const Options& options, std::string_view verb, Levels levels) {
  if (levels.empty())
    return fail(Errc::kInvalidArgument, fmt::format("You must specify at least one feature to {}", verb));
  kafka::UpdateFeaturesRequest request;
  const bool is_dry = request.validate_only = options.has("dry-run");
  const std::int8_t type = verb == "upgrade"       ? kUpgrade
                           : options.has("unsafe") ? kUnsafeDowngrade
                                                   : kSafeDowngrade;
  for (const auto& [name, level] : levels) {
    if (level < 0 || (level == 0 && type == kUpgrade)) {
      return fail(Errc::kInvalidArgument,
                  fmt::format("Cannot {} {} to {}.{}", verb, name, level, level == 0 ? " Use disable." : ""));
    }
  }
  TRY_ASSIGN(BlockingAdmin admin, BlockingAdmin::open(options));
  if (options.has("release-version")) TRY(leave_out_unknown_features(admin, levels));
  for (const auto& [name, level] : levels)
    request.feature_updates.push_back({.feature = name, .max_version_level = level, .upgrade_type = type});
  const auto response = admin.answer(admin->ask_broker(kafka::kNoNode, std::move(request)));
  int failed = 0;
  for (const auto& [name, level] : levels) {
    const std::string to = verb == "disable" ? "" : fmt::format(" to {}", level);
    if (const auto failure = failure_of(response, name)) {
      print_out("{} not {} {}{}. {}\n", is_dry ? "Can" : "Could", verb, name, to, failure->what());
      ++failed;
    } else {
      print_out("{} {} {}d{}.\n", name, is_dry ? "can be" : "was", verb, to);
    }
  }
  if (failed == 0) return {};
  return fail(Errc::kInvalidArgument,
              fmt::format("{} out of {} operation(s) failed.", failed, levels.size()));
}

Result<> upgrade(const Options& options) {
  TRY_ASSIGN(const Levels levels, read_levels(options, true));
  return update(options, "upgrade", levels);
}

Result<> downgrade(const Options& options) {
  TRY_ASSIGN(const Levels levels, read_levels(options, false));
  return update(options, "downgrade", levels);
}

Result<> disable(const Options& options) {
  Levels levels;
  for (const std::string& name : options.values("feature")) TRY(add_level(levels, name, 0));
  return update(options, "disable", levels);
}

constexpr Subcommand kFeaturesSubcommands[] = {
    {"describe", "", "node-id", describe_features},
    {"upgrade", "", "feature,release-version,metadata,dry-run", upgrade},
    {"downgrade", "", "feature,release-version,metadata,dry-run,unsafe", downgrade},
    {"disable", "", "feature,dry-run,unsafe", disable},
    {"version-mapping", "", "release-version", print_version_mapping},
    {"feature-dependencies", "feature", "", print_feature_dependencies},
};

Result<int> run_features(const Options& options) {
  return run_subcommand(options, kFeaturesSubcommands,
                        "bootstrap-server,bootstrap-controller,command-config");
}

}  // namespace

extern const Command features_command;
const Command features_command = {
    .name = "kafka-features",
    .tool_name = "kafka-features",
    .summary = "Describe, upgrade, downgrade and disable feature levels.",
    .synopsis = "describe | upgrade | downgrade | disable | version-mapping | feature-dependencies [options]",
    .details =
        "With --release-version, features that the cluster does not support are skipped with a warning.",
    .options = kFeaturesOptions,
    .run = run_features,
};

}  // namespace penstock::cli
