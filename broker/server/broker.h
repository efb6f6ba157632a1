// Runs a Node (node.h) on the threads of this process.
//
// Threads: start() and stop() from the main thread; both block.
// Lifetime: stop() before destruction when start() succeeded.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "broker/server/config/process_limits.h"
#include "broker/server/container/initial_topics.h"
#include "broker/server/env/peer_redirects.h"

namespace penstock::server {

struct Node;
class ThreadEnvironment;

class Broker {
 public:
  // ERRORS: kInvalidArgument naming the key.
  static base::Result<std::unique_ptr<Broker>> create(base::Properties properties,
                                                      PeerRedirects redirects = {});
  ~Broker();
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;

  const std::string& metadata_directory() const;

  // Call this before start(), which then creates the topics that do not exist.
  void set_initial_topics(std::vector<env::InitialTopic> topics);

  // Serves requests and, as a broker, is registered when it returns. Meanwhile `is_stop_wanted` is asked a
  // few times a second; once it says yes, nothing is waited for any more that others would have to do.
  // ERRORS: kShuttingDown when it was given up so; everything has been stopped in order then.
  base::Result<> start(const std::function<bool()>& is_stop_wanted);
  // Logs, at any log level, the lines of Kafka that Testcontainers and start scripts wait for. Call it after
  // start() has succeeded.
  void log_kafka_ready_lines(bool has_zookeeper_config) const;
  // Resizes the broker's budgets if the memory limit has changed. Call it regularly between start() and
  // stop().
  void follow_memory_limit();
  // Whether the broker must end: a disk error in the metadata log or in the data directory.
  bool has_failed() const;
  base::Result<> stop();

 private:
  explicit Broker(std::unique_ptr<Node> node);
  void size_process_budgets();

  MemoryLimitReader memory_limit_;
  std::size_t memory_bytes_ = memory_limit_.read();
  std::unique_ptr<ThreadEnvironment> environment_;
  std::unique_ptr<Node> node_;
};

}  // namespace penstock::server
