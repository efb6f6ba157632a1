// Compares the size of a mirror's topics in the source with the disk space of this cluster.
//
// Threads: the reactor of the mirrors. Lifetime: the arguments outlive it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "broker/mirror/findings.h"
#include "broker/mirror/mirror_context.h"
#include "broker/mirror/source_client.h"

namespace penstock::mirror {

class DiskCheck {
 public:
  DiskCheck(const MirrorContext& context, SourceClient& source) : context_(context), source_(source) {}

  // `replicas` has the topics that are yet to be copied for the first time and are not tiered here. It reads
  // the source's sizes only for those.
  aio::Task<> measure(const SourceCluster& source, const std::map<std::string, std::int64_t>& replicas);
  void account_for(Findings& findings) const;
  // Returns a problem if a broker has so little space that the copy to it has paused.
  aio::Task<std::optional<Problem>> find_full_broker() const;

 private:
  aio::Task<std::optional<std::int64_t>> read_needed_bytes(
      const SourceCluster& source, const std::map<std::string, std::int64_t>& replicas) const;

  const MirrorContext& context_;
  SourceClient& source_;
  bool has_first_copies_ = false;
  std::optional<std::int64_t> needed_bytes_;
  std::optional<std::int64_t> free_bytes_;
};

}  // namespace penstock::mirror
