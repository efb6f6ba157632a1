// A file of record batches, read one at a time and never written: a segment or a snapshot of the metadata.
//
// Lifetime: a batch and its records are valid until the next one is read.
// Threads: one; calls block.
#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/error.h"
#include "kafka/record_batch.h"

namespace penstock::dump {

class BatchFile {
 public:
  // Only its first `bytes_max` count. ERRORS: kNotFound, kIo.
  static base::Result<BatchFile> open(const std::string& path, std::int64_t bytes_max = INT64_MAX);

  std::int64_t size() const { return size_; }
  // nullopt when no whole batch lies between there and the end. One of more than 16 MiB is loaded only if its
  // checksum is right: a damaged length must not take the memory of a broker's pod.
  // ERRORS: kIo, kCorrupt, kUnsupported (a format from before Kafka 0.11), naming file and position.
  base::Result<std::optional<kafka::RecordBatchView>> read(std::int64_t position);
  // ERRORS: kCorrupt, kUnsupported, kLimitExceeded, after the records that could be read.
  base::Result<> each_record(const kafka::RecordBatchView& batch,
                             const std::function<void(const kafka::Record&)>& take);

 private:
  BatchFile() = default;
  base::Result<> load(std::int64_t position, std::size_t bytes);
  base::Result<bool> has_right_checksum(std::int64_t position, std::int64_t bytes);

  std::string path_;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, &std::fclose};
  std::int64_t size_ = 0;
  base::Bytes batch_;
  std::unique_ptr<kafka::Decompressor> decompressor_ = std::make_unique<kafka::Decompressor>();
};

}  // namespace penstock::dump
