#include "operator/resources/mirror/kafka_mirror.h"

#include <algorithm>
#include <tuple>

#include <nlohmann/json.hpp>

#include "operator/resources/schema/validation.h"
#include "operator/resources/values/quantity.h"

namespace penstock::resources {

base::Result<mirror::Spec> mirror_spec_of(Json resource) {
  std::ignore = normalize(resource);
  if (const auto errors = validate(resource, nullptr); !errors.empty())
    return base::fail(base::Errc::kInvalidArgument, errors.front().path + ": " + errors.front().message);
  // The other fields have the same form in both places.
  Json fields = resource["spec"];
  fields.erase("source");
  if (const Json rate = kube::value_at(fields, "/bytesPerSecond"); rate.is_string()) {
    TRY_ASSIGN(const double bytes, parse_size_bytes(rate.get<std::string>()));
    fields["bytesPerSecond"] = static_cast<std::int64_t>(std::min(bytes, 1e15));
  }
  fields["managedBy"] = mirror_manager(kube::namespace_of(resource), kube::name_of(resource));
  return mirror::parse_spec(fields.dump());
}

std::string mirror_manager(const std::string& ns, const std::string& name) {
  return "KafkaMirror " + ns + "/" + name;
}

}  // namespace penstock::resources
