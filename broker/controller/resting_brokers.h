// Brokers that are to lead nothing for a while, since they will be stopped soon: those whose node is drained,
// for example.
//
// Known to the active controller alone, and lost with its leadership: whoever asks for it asks again now and
// then. It ends by itself, so that nobody who has died keeps a broker idle.
//
// Threads: the control reactor. Bounds: half of the brokers in service.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "broker/metadata/image.h"
#include "kafka/ids.h"

namespace penstock::metadata {

class RestingBrokers {
 public:
  static constexpr base::Duration kHeldMax = base::seconds(300);

  // From now on, or for so long again. Why not, for people; nullopt when it rests.
  std::optional<std::string> add(kafka::NodeId broker, const MetadataImage& image, base::MonoTime now);
  // False when it did not rest.
  bool remove(kafka::NodeId broker) { return until_.erase(broker) > 0; }
  // Those whose time is up; returns whether there were any.
  bool expire(base::MonoTime now);
  void clear() { until_.clear(); }

  bool contains(kafka::NodeId broker) const { return until_.contains(broker); }
  bool is_empty() const { return until_.empty(); }
  base::MonoTime next_deadline() const;

 private:
  std::map<kafka::NodeId, base::MonoTime> until_;
};

}  // namespace penstock::metadata
