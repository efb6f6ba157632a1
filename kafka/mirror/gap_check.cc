#include "kafka/mirror/gap_check.h"

#include "kafka/record_batch.h"

namespace penstock::mirror {

bool GapCheck::accepts(std::int64_t offset, base::ByteSpan records) {
  kafka::BatchCursor cursor(records);
  auto batch = cursor.next();
  if (!batch || !*batch) return true;
  const std::int64_t first = (*batch)->base_offset().value();
  if (first > offset && (offset != gap_start_ || first > gap_end_)) {
    gap_start_ = offset;
    gap_end_ = first;
    return false;
  }
  std::int64_t end = offset;
  for (; batch && *batch; batch = cursor.next()) end = (*batch)->next_offset().value();
  // A partial batch at the end shows where the next response starts, which saves fetching that one twice.
  if (batch && cursor.remaining() >= sizeof(std::int64_t)) {
    gap_start_ = end;
    gap_end_ = base::load_be<std::int64_t>(records.data() + cursor.position());
  }
  return true;
}

}  // namespace penstock::mirror
