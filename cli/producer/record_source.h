// Supplies the records that a sender writes, and hears of their outcomes.
//
// Threads: the sender's thread calls it.
#pragma once

#include <functional>
#include <span>
#include <string_view>
#include <variant>

#include "base/clock.h"
#include "cli/producer/accumulator.h"

namespace penstock::producer {

// After Ctrl-C, a producer waits this long for its last acknowledgements.
inline constexpr base::milliseconds kInterruptedWait{3000};
inline constexpr std::string_view kNoSuchPartition =
    "the topic has too few partitions for this record's partition";
inline constexpr std::string_view kSendInterrupted = "interrupted before a broker acknowledged the record";

class RecordSource {
 public:
  // No record is ready before this time, unless the source wakes the sender or hears of an outcome.
  struct Pause {
    base::MonoTime until = base::MonoTime::max();
  };
  struct End {};
  using Next = std::variant<OutgoingRecord, Pause, End>;

  virtual ~RecordSource() = default;
  // The sender calls this once it has found the topic. Any thread may call `wake` until stop().
  virtual void start(std::function<void()> wake) = 0;
  virtual void stop() = 0;
  // A record's bytes stay valid until the next call.
  virtual Next next(base::MonoTime now) = 0;
  // Each record of next() is passed to exactly one of these.
  virtual void on_acknowledged(std::span<const RecordStamp> records) = 0;
  virtual void on_failed(std::span<const RecordStamp> records, std::string_view reason) = 0;
};

}  // namespace penstock::producer
