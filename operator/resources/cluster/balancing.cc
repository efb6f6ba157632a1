#include "operator/resources/cluster/balancing.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/kube/object/object.h"
#include "operator/resources/values/quantity.h"

namespace penstock::resources {

std::string_view to_string(BalancingMode mode) {
  if (mode == BalancingMode::kOff) return "Off";
  return mode == BalancingMode::kOnScale ? "OnScale" : "Continuous";
}

Balancing read_balancing(const Json& spec) {
  constexpr double kBytesPerSecondMax = 1e15;  // A quantity can exceed the range of an integer.
  const Json& fields = kube::object_at(spec, "/balancing");
  Balancing balancing;
  if (fields.contains("mode")) {
    // YAML 1.1 reads an unquoted Off as false.
    const std::string mode = kube::text_at(fields, "/mode");
    balancing.mode = mode == "OnScale"      ? BalancingMode::kOnScale
                     : mode == "Continuous" ? BalancingMode::kContinuous
                                            : BalancingMode::kOff;
  }
  if (fields.contains("bytesPerSecond")) {
    balancing.is_hard_limit = true;
    const Json& rate = fields["bytesPerSecond"];
    if (const auto bytes = parse_quantity(rate.is_string() ? rate.get<std::string>() : rate.dump()))
      balancing.bytes_per_second = static_cast<std::int64_t>(std::min(*bytes, kBytesPerSecondMax));
  }
  balancing.moves_max = kube::int_at(fields, "/maxMoves").value_or(balancing.moves_max);
  for (const Json& topic : kube::list_at(fields, "/excludedTopics"))
    balancing.excluded_topics.push_back(topic.get<std::string>());
  return balancing;
}

}  // namespace penstock::resources
