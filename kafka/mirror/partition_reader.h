// Reads the batches of one partition with an AdminClient, wherever its leader moves.
//
// Threads: the client's reactor. Lifetime: the client outlives it.
// Errors: those of AdminClient, kNotFound, kOutOfRange and kPermissionDenied. They name the partition.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "kafka/client/admin_client.h"
#include "kafka/mirror/batch_source.h"

namespace penstock::mirror {

// Converts an error code of a response to an error with the broker's message.
base::Result<> check_error_code(std::int16_t code, const std::optional<std::string>& message = {});

class PartitionReader final : public BatchSource {
 public:
  PartitionReader(kafka::AdminClient& admin, std::string topic, std::int32_t partition)
      : admin_(admin), topic_(std::move(topic)), partition_(partition) {}

  aio::Task<base::Result<std::int64_t>> list_offset(LogBound bound) const override;
  // Returns about 4 MiB.
  aio::Task<base::Result<FetchedBatches>> fetch(std::int64_t offset, bool is_committed) const override;

 private:
  base::Result<> check(std::int16_t code) const;

  kafka::AdminClient& admin_;
  const std::string topic_;
  const std::int32_t partition_;
};

}  // namespace penstock::mirror
