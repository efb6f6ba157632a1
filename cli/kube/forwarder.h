// Keeps one `kubectl port-forward` running for each broker of a KafkaCluster that runs, as pods come and go.
//
// Threads: one reactor, whose thread must live as long as the forwards: they end with it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include <nlohmann/json.hpp>

#include "cli/framework/child_process.h"
#include "cli/kube/forwards.h"
#include "cli/kube/kube_command.h"

namespace penstock::cli {

class Forwarder {
 public:
  enum class Ports { kAsTold, kAnyFree };
  struct Open {
    std::string pod;
    int port = 0;  // Of this machine.
  };

  // `kubeconfig`: as kubeconfig_of() has it.
  Forwarder(InKube kube, std::string kubeconfig, std::string cluster, Ports ports);
  ~Forwarder();

  // Returns when each forward listens or has failed, after 15 s at most.
  // ERRORS: those of forwards_of(); kAlreadyExists for a port that is taken; kUnavailable, with kubectl's
  // words, when none listens.
  aio::Task<base::Result<>> start();
  // Until `goes_on` says no, which is asked 20 times a second. `tell` hears why a forward has ended.
  aio::Task<> keep_up(std::function<bool()> goes_on, std::function<void(const std::string&)> tell);

  // By the port that each broker tells. A pod keeps its port, also while it is away.
  std::map<int, Open> ports() const;

 private:
  struct Forward;

  aio::Task<base::Result<>> refresh();
  // Starts what is due. Returns the last words of those that have ended since the last call.
  std::vector<std::string> tend();
  base::Result<ChildProcess> start_kubectl(const Forward& forward) const;

  const InKube kube_;
  const std::string kubeconfig_;
  const std::string cluster_;
  const Ports ports_;
  std::map<int, std::unique_ptr<Forward>> forwards_;
};

}  // namespace penstock::cli
