#include "kafka/backup/manifest.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "base/json_string.h"

namespace penstock::backup {

namespace {

using Json = nlohmann::json;

constexpr int kManifestVersion = 1;
constexpr std::size_t kBackupNameMax = 253;
constexpr std::array<std::pair<const char*, std::int64_t Manifest::*>, 12> kManifestNumbers = {{
    {"timeMs", &Manifest::time_ms},
    {"durationMs", &Manifest::duration_ms},
    {"sizeBytes", &Manifest::size_bytes},
    {"uploadedBytes", &Manifest::uploaded_bytes},
    {"topics", &Manifest::topics},
    {"partitions", &Manifest::partitions},
    {"offsets", &Manifest::offsets},
    {"groups", &Manifest::groups},
    {"users", &Manifest::users},
    {"acls", &Manifest::acls},
    {"brokers", &Manifest::brokers},
    {"replicationFactorMax", &Manifest::replication_factor_max},
}};

void add_summary(const Manifest& manifest, nlohmann::ordered_json& json) {
  json["clusterId"] = manifest.cluster_id;
  for (const auto& [name, member] : kManifestNumbers) json[name] = manifest.*member;
  if (!manifest.warning.empty()) json["warning"] = manifest.warning;
}

template <typename T>
base::Result<> read_member(const Json& root, const char* name, T& value) {
  const auto found = root.find(name);
  if (found == root.end() || !(std::is_integral_v<T> ? found->is_number_integer() : found->is_string()))
    return base::fail(base::Errc::kCorrupt, fmt::format("{} is missing or invalid", name));
  value = found->template get<T>();
  return {};
}

}  // namespace

std::string encode_manifest(const Manifest& manifest) {
  nlohmann::ordered_json json = {{"version", kManifestVersion}, {"name", manifest.name}, {"id", manifest.id}};
  add_summary(manifest, json);
  json["metadataBytes"] = manifest.metadata.size_bytes;
  json["metadataSha256"] = manifest.metadata.sha256;
  if (!manifest.history.name.empty()) {
    json["historyBytes"] = manifest.history.size_bytes;
    json["historySha256"] = manifest.history.sha256;
  }
  return json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

base::Result<Manifest> decode_manifest(std::string_view text) {
  const Json root = base::is_json_deeper_than(text) ? Json() : Json::parse(text, nullptr, false);
  if (!root.is_object()) return base::fail(base::Errc::kCorrupt, "it is not a JSON object");
  std::int64_t version = 0;
  TRY(read_member(root, "version", version));
  if (version != kManifestVersion)
    return base::fail(base::Errc::kUnsupported, fmt::format("format version {} is not supported", version));
  Manifest manifest;
  TRY(read_member(root, "name", manifest.name));
  TRY(read_member(root, "id", manifest.id));
  TRY(read_member(root, "clusterId", manifest.cluster_id));
  for (const auto& [name, member] : kManifestNumbers) TRY(read_member(root, name, manifest.*member));
  TRY(read_member(root, "metadataBytes", manifest.metadata.size_bytes));
  TRY(read_member(root, "metadataSha256", manifest.metadata.sha256));
  if (root.contains("warning")) TRY(read_member(root, "warning", manifest.warning));
  manifest.metadata.name = manifest.id;
  if (root.contains("historyBytes") || root.contains("historySha256")) {
    TRY(read_member(root, "historyBytes", manifest.history.size_bytes));
    TRY(read_member(root, "historySha256", manifest.history.sha256));
    manifest.history.name = manifest.id;
  }
  return manifest;
}

nlohmann::ordered_json describe_backup(const Manifest& manifest) {
  nlohmann::ordered_json json = {{"name", manifest.name}, {"id", manifest.id}};
  if (manifest.error.empty()) {
    add_summary(manifest, json);
    json["location"] = manifest.location;
  } else {
    json["error"] = manifest.error;
  }
  return json;
}

base::Result<> validate_backup_name(std::string_view name) {
  const auto is_alphanumeric = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  if (!name.empty() && name.size() <= kBackupNameMax && is_alphanumeric(name.front()) &&
      is_alphanumeric(name.back()) &&
      std::ranges::all_of(name, [&](char c) { return is_alphanumeric(c) || c == '-' || c == '.'; }))
    return {};
  return base::fail(base::Errc::kInvalidArgument,
                    fmt::format("the backup name {} is invalid: use 1 to {} lowercase letters, digits, '-' "
                                "and '.', and start and end with a letter or a digit",
                                base::json_string(name.substr(0, kBackupNameMax + 1)), kBackupNameMax));
}

}  // namespace penstock::backup
