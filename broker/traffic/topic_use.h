// Keeps when clients last wrote to and read from each topic on this broker, and since when it would know.
//
// Bounds:  it has a row for each topic that exists, and has or had a replica here.
// Threads: one at a time. It is deterministic.
// On disk: docs/internals/formats/checkpoints.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "base/error.h"
#include "broker/metadata/image.h"

namespace penstock::traffic {

class TopicUseTable {
 public:
  static constexpr std::int64_t kNever = -1;
  // After a crash, a time of use may be this much too early.
  static constexpr std::int64_t kUnsavedMsMax = 600'000;
  static constexpr std::int64_t kSaveIntervalMs = 1'800'000;
  // Another program may have served the directory since an older file was written.
  static constexpr std::int64_t kFileAgeMsMax = 2 * kSaveIntervalMs;

  struct Row {
    std::int64_t last_write_ms = kNever;
    std::int64_t last_read_ms = kNever;
    std::int64_t observed_since_ms = kNever;
    std::uint64_t assignment_hash = 0;
    std::int64_t saved_write_ms = kNever;
    std::int64_t saved_read_ms = kNever;
    std::shared_ptr<const metadata::Topic> topic{};  // The hash is of this version.
  };

  // ERRORS: kCorrupt.
  static base::Result<TopicUseTable> parse(std::string text, std::int64_t now_ms);
  // Returns the file's content, and takes it as saved.
  std::string save(std::int64_t now_ms);
  bool is_save_due(std::int64_t now_ms) const;

  // Adds and removes topics. A reassignment restarts a topic's observation.
  void follow(const metadata::MetadataImage& image, kafka::NodeId self, std::int64_t now_ms);
  void note_use(const base::Uuid& topic, bool is_written, bool is_read, std::int64_t now_ms);

  const std::map<base::Uuid, Row>& rows() const { return rows_; }

 private:
  std::map<base::Uuid, Row> rows_;
  kafka::Offset followed_offset_ = kafka::kNoOffset;
  std::int64_t saved_ms_ = 0;
  bool has_news_ = false;
};

}  // namespace penstock::traffic
