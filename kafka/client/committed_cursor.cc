#include "kafka/client/committed_cursor.h"

namespace penstock::kafka {

base::Result<std::optional<RecordBatchView>> CommittedCursor::next() {
  TRY_ASSIGN(const auto batch, batches_.next());
  if (!batch) return batch;
  for (; !aborted_.empty() && aborted_.begin()->first <= batch->last_offset().value();
       aborted_.erase(aborted_.begin()))
    aborting_producers_.insert(aborted_.begin()->second);
  const std::int64_t producer = batch->producer_id().value();
  // Brokers do not compress markers.
  if (Record marker; batch->is_control() && RecordCursor(*batch, batch->payload()).next(marker) &&
                     control_type(marker) == ControlType::kAbort)
    aborting_producers_.erase(producer);
  is_aborted_ = batch->is_transactional() && !batch->is_control() && aborting_producers_.contains(producer);
  return batch;
}

}  // namespace penstock::kafka
