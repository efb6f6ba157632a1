// Finds the schema with which to write a topic's keys or values. It takes the first of:
//
// 1. The schema file, if --schema-framing is none.
// 2. The latest version of the subject TOPIC-key or TOPIC-value.
// 3. The schema file.
// 4. The registry's schema of a recent record. This covers other subject name strategies.
//
// Bounds:   it reads the last 20 offsets of three partitions once, and only if the user may read the topic.
// Lifetime: it serves one call, which outlives it, as does the metadata.
// Threads:  the reactor.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/console/calls.h"
#include "cli/console/record_scan.h"

namespace penstock::console {

class TopicSchemas {
 public:
  TopicSchemas(const Call& call, std::string topic, const view::Topic& metadata)
      : call_(call), topic_(std::move(topic)), metadata_(metadata) {}

  // Returns nothing if there is no schema. An error means that there may be one, which cannot be used.
  aio::Task<base::Result<std::optional<WriteSchema>>> find(bool is_key);
  // Returns a schema that is ready for encoding. An ID selects the registry's schema, or without a registry
  // becomes the prefix of the schema file's payloads.
  aio::Task<base::Result<WriteSchema>> choose(bool is_key, std::optional<std::int32_t> id);

 private:
  aio::Task<base::Result<std::optional<WriteSchema>>> find_in_recent_records(bool is_key);
  // Returns the newest record first.
  aio::Task<base::Result<std::vector<Found>>> read_recent_records();

  const Call& call_;
  const std::string topic_;
  const view::Topic& metadata_;
  bool has_read_ = false;
  base::Result<std::vector<Found>> recent_;
};

}  // namespace penstock::console
