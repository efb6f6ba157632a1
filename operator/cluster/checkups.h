// Examines each cluster now and then, as `penstock doctor` does, and keeps what was found for its next pass.
// Apart from that pass, since a broker that is silent holds an examination up for seconds.
//
// Bounds: for each cluster the facts of one look, at no more than 2,000 topics and 500 groups.
// Threads: one reactor; calls about one cluster do not overlap. Lifetime: what it is given outlives it, and
// it its calls.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "operator/cluster/attention.h"

namespace penstock::reconcile {

class NodeDialer;

class Checkups {
 public:
  static constexpr base::Duration kInterval = base::seconds(30);
  static constexpr base::Duration kTroubleInterval = base::seconds(10);

  Checkups(aio::Reactor& reactor, aio::Transport& plain, NodeDialer& nodes);
  ~Checkups();

  struct Outcome {
    bool has_news = false;     // The cluster's status is to be made again.
    base::Duration next_in{};  // Zero: the cluster is gone.
  };
  // Examines it if that is due.
  aio::Task<Outcome> check(Deps& deps, std::string ns, std::string name, aio::CancelToken cancel);
  Attention attention(const Json& cluster) const;

 private:
  struct Patient;

  aio::Reactor& reactor_;
  aio::Transport& plain_;
  NodeDialer& nodes_;
  std::map<std::string, std::unique_ptr<Patient>> patients_;  // By "NAMESPACE/NAME".
};

}  // namespace penstock::reconcile
