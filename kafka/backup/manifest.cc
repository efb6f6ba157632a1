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

std::string identity_members(const Manifest& manifest) {
  return fmt::format(R"("name":{},"id":{})", base::json_string(manifest.name),
                     base::json_string(manifest.id));
}

std::string summary_members(const Manifest& manifest) {
  std::string text = identity_members(manifest) + R"(,"clusterId":)" + base::json_string(manifest.cluster_id);
  for (const auto& [name, member] : kManifestNumbers)
    text += fmt::format(R"(,"{}":{})", name, manifest.*member);
  if (!manifest.warning.empty()) text += R"(,"warning":)" + base::json_string(manifest.warning);
  return text;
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
  return fmt::format(R"({{"version":{},{},"metadataBytes":{},"metadataSha256":"{}"}})"
                     "\n",
                     kManifestVersion, summary_members(manifest), manifest.metadata.size_bytes,
                     manifest.metadata.sha256);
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
  return manifest;
}

std::string describe_backup(const Manifest& manifest) {
  if (!manifest.error.empty())
    return fmt::format(R"({{{},"error":{}}})", identity_members(manifest), base::json_string(manifest.error));
  return fmt::format(R"({{{},"location":{}}})", summary_members(manifest),
                     base::json_string(manifest.location));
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
