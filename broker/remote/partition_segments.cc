#include "broker/remote/partition_segments.h"

namespace penstock::remote {

namespace {

bool is_valid_update(SegmentState from, SegmentState to) {
  switch (to) {
    case SegmentState::kCopyStarted:
      return false;
    case SegmentState::kCopyFinished:
      return from == SegmentState::kCopyStarted || from == SegmentState::kCopyFinished;
    case SegmentState::kDeleteStarted:
      return true;
    case SegmentState::kDeleteFinished:
      return from == SegmentState::kDeleteStarted;
  }
  return false;
}

}  // namespace

bool PartitionSegments::add(SegmentMetadata segment) {
  const base::Uuid id = segment.id;
  const SegmentMetadata* known = find(id);
  if (segment.state != SegmentState::kCopyStarted) return false;
  if (known != nullptr && known->state != SegmentState::kCopyStarted) return false;
  segments_.insert_or_assign(id, std::move(segment));
  return true;
}

bool PartitionSegments::update(const SegmentUpdate& update) {
  const auto found = segments_.find(update.id);
  if (found == segments_.end() || !is_valid_update(found->second.state, update.state)) return false;
  SegmentMetadata& segment = found->second;
  if (update.state == SegmentState::kDeleteFinished) {
    cleanups_.erase(update.id);
    segments_.erase(found);
    return true;
  }
  if (update.state == SegmentState::kCopyFinished) {
    finished_.emplace(std::pair(segment.end, segment.id), &segment);
  } else if (segment.state == SegmentState::kCopyStarted) {
    cleanups_.insert(segment.id);
  } else {
    finished_.erase({segment.end, segment.id});
  }
  segment.state = update.state;
  segment.broker = update.broker;
  segment.event_timestamp_ms = update.event_timestamp_ms;
  segment.custom_metadata = update.custom_metadata;
  return true;
}

const SegmentMetadata* PartitionSegments::find(const base::Uuid& id) const {
  const auto found = segments_.find(id);
  return found == segments_.end() ? nullptr : &found->second;
}

}  // namespace penstock::remote
