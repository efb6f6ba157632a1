// Reads the partition of an AgeWriter from its start to its end, again and again, and from any replica. It
// reports an offset that is skipped, a batch that differs from the acknowledged one, and a record that
// expired too early.
//
// Threads: The client's reactor. Lifetime: It is never freed; see client.h.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/age_writer.h"
#include "tests/sim/cluster.h"

namespace penstock::sim {

class TieredReader {
 public:
  TieredReader(Cluster& cluster, const AgeWriter& writer, std::int64_t retention_ms)
      : history_(cluster.history),
        client_(cluster.network, "client", cluster.options.nodes),
        writer_(writer),
        retention_ms_(retention_ms) {}

  void start();
  void stop() { is_stopped_ = true; }
  // A suspended reader checks nothing, and then starts again at the log start.
  void set_suspended(bool is_suspended) { is_suspended_ = is_suspended; }
  // Returns how often it has read past the last acknowledged batch.
  int passes() const { return passes_; }

 private:
  aio::Task<> run();
  aio::Task<> fetch();
  aio::Task<> skip_to_log_start();
  void check(base::ByteSpan records);
  void complain(const std::string& what);

  History& history_;
  Client client_;
  const AgeWriter& writer_;
  const std::int64_t retention_ms_;
  std::int64_t next_ = 0;
  int passes_ = 0;
  bool is_stopped_ = false;
  bool is_suspended_ = false;
};

}  // namespace penstock::sim
