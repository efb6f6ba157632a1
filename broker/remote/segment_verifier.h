// Verifies a sealed segment before its upload: the CRC, the offsets and the leader epoch of every batch, and
// the transaction index. It also computes the checksum of the file, with which the upload proves that it sent
// the verified bytes.
//
// Lifetime: It borrows its arguments.
// Threads:  One at a time. It waits for the disk.
#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/storage/aborted_check.h"
#include "broker/storage/batch_scanner.h"
#include "broker/storage/leader_epoch_cache.h"
#include "broker/storage/log_view.h"

namespace penstock::remote {

class SegmentVerifier {
 public:
  // `file` is that of segment `index`.
  SegmentVerifier(const storage::LogView& view, std::size_t index, base::File& file,
                  const storage::LeaderEpochCache& epochs);

  // Reads about `bytes`, and returns whether the whole segment is verified.
  // ERRORS: kCorrupt, and those of storage::BatchScanner, with the segment's path.
  base::Result<bool> advance(std::int64_t bytes);
  // REQUIRES: advance() has returned true.
  std::uint32_t crc32c() const { return crc32c_; }

 private:
  base::Result<bool> verify_next();
  base::Result<> verify_end() const;

  const storage::Segment& segment_;
  const kafka::Offset end_;
  const bool is_gapless_;
  const storage::LeaderEpochCache& epochs_;
  storage::BatchScanner scanner_;
  kafka::Offset next_;
  storage::AbortedCheck aborted_;
  storage::SegmentDigest digest_;
  std::uint32_t crc32c_ = 0;
};

}  // namespace penstock::remote
