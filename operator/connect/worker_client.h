// Sends the requests of one reconcile to the ready workers of a KafkaConnect.
//
// A read tries each worker until one responds. A write goes once to the worker that responded last, which
// forwards it to the leader. Threads: It belongs to one reactor. Lifetime: It lasts for one reconcile.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/connect/connect_api.h"
#include "operator/controller/deps.h"

namespace penstock::reconcile {

// Returns the pods of a KafkaConnect's StatefulSet. The pointers are valid until the store changes.
std::vector<const Json*> worker_pods(const Deps& deps, const std::string& ns, const std::string& connect);

// Returns the message of an error response, shortened for a status.
std::string error_message_of(const ConnectResponse& response);

class WorkerClient {
 public:
  // `spread` selects the first worker to try, so that connectors spread their requests.
  WorkerClient(Deps& deps, const std::string& ns, const std::string& connect, const std::string& spread);

  bool has_workers() const { return !ready_hosts_.empty(); }
  // Returns the time that the responses have taken.
  std::int64_t elapsed_ms() const { return elapsed_ms_; }
  // Returns the pod of a worker_id, or nothing if there is no such pod.
  std::optional<std::string> pod_of(const std::string& worker_id) const;

  // Returns null for 404. ERRORS: kUnavailable, kTimedOut and kCorrupt.
  aio::Task<base::Result<Json>> read(std::string target);
  // ERRORS: those of ConnectApi.
  aio::Task<base::Result<ConnectResponse>> send(ConnectRequest request);
  // Like send(), but any status other than a success or 404 is kUnavailable.
  aio::Task<base::Result<>> write(std::string method, std::string target);

 private:
  struct Pod {
    std::string name;
    std::string address;
  };

  ConnectApi& api_;
  std::vector<Pod> pods_;
  std::vector<std::string> ready_hosts_;  // The first one is called next.
  std::int64_t elapsed_ms_ = 0;
};

}  // namespace penstock::reconcile
