#include "operator/api/field_effects.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/api/kinds.h"

namespace penstock::api {

std::vector<Consequence> consequences_of(const kube::Json& before, const kube::Json& after) {
  const ResourceKind* kind = find_kind(kube::text_at(after.is_null() ? before : after, "/kind"));
  if (kind == nullptr) return {};
  if (after.is_null()) {
    if (kind->deletion == nullptr) return {};
    return {kind->deletion(before)};
  }
  // A new cluster has no data to lose.
  if (before.is_null() && kind->kind == kube::kKafkaClusterKind) return {};
  std::vector<Consequence> consequences;
  for (const FieldEffect& field : kind->fields) {
    if (field.applies == nullptr || (before.is_null() && field.effect == Effect::kRestart)) continue;
    for (std::string_view path : base::split(field.paths, ' ')) {
      if (path.ends_with("/*")) path.remove_suffix(2);
      std::string name = fmt::format("spec/{}", path);
      const kube::Json& from = kube::value_at(before, "/" + name);
      const kube::Json& to = kube::value_at(after, "/" + name);
      if (from == to || !field.applies(from, to)) continue;
      std::ranges::replace(name, '/', '.');
      consequences.push_back({field.effect, fmt::format("{}: {}", name, field.consequence)});
    }
  }
  return consequences;
}

}  // namespace penstock::api
