#include "broker/controller/resting_brokers.h"

#include <algorithm>

#include <fmt/format.h>

namespace penstock::metadata {

std::optional<std::string> RestingBrokers::add(kafka::NodeId broker, const MetadataImage& image,
                                               base::MonoTime now) {
  if (image.broker(broker) == nullptr) return fmt::format("broker {} is not registered", broker);
  std::size_t active = 0;
  std::size_t resting = 1;
  for (const auto& [id, other] : image.brokers()) {
    if (!other->is_active()) continue;
    ++active;
    resting += id != broker && contains(id);
  }
  if (2 * resting > active)
    return fmt::format(
        "{} of the {} active brokers would lead no partitions, and at most half may give up leadership",
        resting, active);
  until_[broker] = now + kHeldMax;
  return std::nullopt;
}

bool RestingBrokers::expire(base::MonoTime now) {
  return std::erase_if(until_, [&](const auto& entry) { return now >= entry.second; }) > 0;
}

base::MonoTime RestingBrokers::next_deadline() const {
  base::MonoTime next = base::MonoTime::max();
  for (const auto& [id, until] : until_) next = std::min(next, until);
  return next;
}

}  // namespace penstock::metadata
