#include "operator/resources/cluster/deprecated.h"

#include <array>
#include <string_view>

#include <nlohmann/json.hpp>

namespace penstock::resources {
namespace {

struct DeprecatedRow {
  std::string_view path;
  std::string_view name;
  std::string_view successor;
};

constexpr auto kRows = std::to_array<DeprecatedRow>({
    {"/spec/podTemplate/resources", "spec.podTemplate.resources", "spec.resources"},
    {"/spec/image/reference", "spec.image.reference", "spec.image with a string value"},
    {"/spec/image/pullPolicy", "spec.image.pullPolicy",
     "imagePullPolicy on the container named broker in spec.podTemplate.spec"},
});

}  // namespace

std::string describe_deprecated(const Json& cluster) {
  std::string text;
  for (const DeprecatedRow& row : kRows) {
    if (kube::value_at(cluster, row.path).is_null()) continue;
    if (!text.empty()) text += "; ";
    text += std::string(row.name) + " is deprecated: use " + std::string(row.successor);
  }
  return text;
}

}  // namespace penstock::resources
