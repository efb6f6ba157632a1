// Provides status.balancing of the console's KafkaCluster, if it has one.
//
// The console's pod has no Kubernetes credentials, so the operator mounts the status as a file. A console
// that runs elsewhere reads the KafkaCluster through a kubeconfig.
//
// Lifetime: the reactor and the random source outlive it. Call stop() before destruction.
// Threads: one reactor.
// Bounds: one read at a time, at most every 2 seconds, and 30 seconds after a failed request.
// Errors: none. A status that cannot be read is null.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/random.h"
#include "cli/view/json.h"
#include "operator/kube/kubeconfig.h"

namespace penstock::kube {
class HttpKubeClient;
}

namespace penstock::console {

struct BalancingOrigin {
  std::string file{};
  std::optional<kube::Credentials> credentials{};
  std::string ns{};  // The KafkaCluster is searched here first.
};

class BalancingSource {
 public:
  BalancingSource(aio::Reactor& reactor, base::Random& random, const BalancingOrigin& origin);
  ~BalancingSource();

  aio::Task<view::Json> read(std::string cluster_id);
  // Returns whether the operator mounts the status, or the latest read() has found a KafkaCluster.
  bool is_managed() const { return !file_.empty() || !status_json_.empty(); }
  // Returns whether the latest read() has found the mode Continuous.
  bool is_continuous() const;
  aio::Task<> stop();

 private:
  aio::Task<base::Result<std::string>> fetch(std::string cluster_id);

  aio::Reactor& reactor_;
  const std::string file_;
  const std::string ns_;
  std::unique_ptr<kube::HttpKubeClient> kube_;
  std::string status_json_;
  base::MonoTime refreshes_at_{};
  bool is_fetching_ = false;
  bool is_stopped_ = false;
};

}  // namespace penstock::console
