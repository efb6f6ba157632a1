// The operator's informers, and whether the caches that they fill can be relied on.
//
// Threads: It belongs to one reactor. Lifetime: Call cancel() and then stop() before it is destroyed.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "operator/controller/store.h"
#include "operator/kube/informer.h"

namespace penstock::reconcile {

class Watches {
 public:
  // The CRD of a kind, or the permission to list it, may be missing after an upgrade.
  enum class Need : std::uint8_t {
    kRequired,  // Nothing is reconciled until it is listed, or while it is stale.
    kCurrent,   // It may be missing, but nothing is reconciled while it is stale.
    kOptional,  // Only the controllers that use it wait for it.
  };

  // Starts the informer.
  void add(std::unique_ptr<kube::Informer> informer, Need need);
  void relist();
  void cancel();
  aio::Task<> stop();

  bool has_listed_required() const;
  bool has_listed(kube::Kind kind) const;
  bool has_problem(kube::Kind kind) const;
  // Returns whether a cache that is not optional is stale.
  bool is_stale() const;
  Store::Sight sight_of(kube::Kind kind) const;
  // Returns one line for each required informer that waits or fails.
  std::string problems() const;

 private:
  struct Watch {
    std::unique_ptr<kube::Informer> informer;
    Need need;
  };

  std::vector<Watch> watches_;
};

}  // namespace penstock::reconcile
