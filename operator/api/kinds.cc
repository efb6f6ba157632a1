#include "operator/api/kinds.h"

#include <algorithm>
#include <array>

namespace penstock::api {

std::span<const ResourceKind> resource_kinds() {
  static const auto kKinds = std::to_array<ResourceKind>({
      {.kind = kube::kKafkaClusterKind, .is_optional = false},
      {.kind = kube::kKafkaTopicKind, .is_optional = false},
      {.kind = kube::kKafkaUserKind, .is_optional = false},
      {.kind = kube::kKafkaBackupKind, .runs_once = true},
      {.kind = kube::kKafkaRestoreKind, .runs_once = true},
      {.kind = kube::kKafkaMirrorKind},
  });
  return kKinds;
}

std::span<const ResourceKind> dependent_kinds() { return resource_kinds().subspan(1); }

const ResourceKind* find_kind(std::string_view name) {
  const std::span<const ResourceKind> kinds = resource_kinds();
  const auto found = std::ranges::find(kinds, name, [](const ResourceKind& row) { return row.kind.kind; });
  return found == kinds.end() ? nullptr : &*found;
}

std::string referenced_cluster(const kube::Json& resource) {
  return kube::text_at(resource, "/spec/clusterRef/namespace", kube::namespace_of(resource)) + "/" +
         kube::text_at(resource, "/spec/clusterRef/name");
}

}  // namespace penstock::api
