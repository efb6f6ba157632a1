// GroupLog appends a shard's records and replays them at once, so that replay is the only way in which stored
// state changes.
//
// Lifetime: owned by GroupShard. Threads: the shard's reactor.
// Errors: a failed append changes nothing. If appended records are never committed, the shard resigns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/bytes.h"
#include "base/error.h"
#include "broker/coordinator/runtime/commit_queue.h"
#include "broker/coordinator/runtime/record.h"

namespace penstock::coordinator {

struct ReplayPosition {
  kafka::Offset at{0};
  std::int64_t wall_ms = 0;  // This is the record's timestamp.
  bool is_loading = false;   // This is false for a record that the shard has just appended.
};

// A Change applies one parsed record to the shard's state. It cannot fail.
using Change = std::move_only_function<void(const ReplayPosition&)>;

class RecordParser {
 public:
  virtual ~RecordParser() = default;
  // Errors: kCorrupt, or kUnsupported for a newer version of a value.
  virtual base::Result<Change> parse(base::ByteSpan key, std::optional<base::ByteSpan> value) = 0;
};

class GroupLog {
 public:
  static constexpr std::size_t kTombstonesPerBatch = 1'000;

  GroupLog(RecordWriter& writer, RecordParser& parser, base::Duration commit_timeout)
      : parser_(parser), commits_(writer, commit_timeout) {}

  // Appends the records as one batch and replays them, which may destroy groups and members that the caller
  // points to. Returns the error code for the client. An empty list is no error.
  [[nodiscard]] kafka::ErrorCode append(const RecordList& list, Now now);
  // Appends tombstones in several batches. After a failure, a later pass finds what is left.
  kafka::ErrorCode append_tombstones(RecordList list, Now now);
  // Appends, and calls `finish` when these and all earlier records are committed or have failed.
  kafka::ErrorCode write(const RecordList& list, Now now, CommitQueue::Finish finish);

  CommitQueue& commits() { return commits_; }
  const CommitQueue& commits() const { return commits_; }

 private:
  base::Result<> append_and_replay(const RecordList& list, Now now);

  RecordParser& parser_;
  CommitQueue commits_;
};

}  // namespace penstock::coordinator
