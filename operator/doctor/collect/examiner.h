// Looks at a cluster, any that speaks Kafka's protocol, and says what is wrong with it (doctor/rules).
//
// It changes nothing. Each broker is asked itself, once and at the same time as the others: who does not
// answer is a fact, and no reason to try again. It keeps its last look, so whoever calls examine() now and
// then learns also what stands still.
//
// Bounds: those of Options; the facts of two looks. No connection outlives a call.
// Threads: one reactor, one call at a time. Lifetime: what it is given outlives it, and it its calls.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/aio/transport.h"
#include "kafka/client/endpoint.h"
#include "operator/doctor/rules/facts.h"

namespace penstock::examination {

struct Options {
  base::Duration timeout = base::seconds(5);    // Of one connection or request.
  base::Duration patience = base::seconds(35);  // More than the 30 s between the commits of Kafka Streams.
  // A cluster with more is told as not looked at, as far as that goes.
  std::size_t topics_max = 100'000;
  std::size_t groups_max = 10'000;
  std::size_t metrics_bytes_max = 8 << 20;
  std::string viewpoint = "this machine";  // Who looks, as findings say it.
};

struct Target {
  std::vector<kafka::Endpoint> bootstrap;
  std::string address{};     // The --bootstrap-server of remedies,
  std::string connection{};  // and what follows it: " --command-config FILE".
  bool is_address_guessed = false;
  std::optional<diagnosis::ResourceFacts> resource{};
  std::vector<diagnosis::Unseen> unseen{};  // What the caller could not look at.
  bool is_managed = false;                  // See Facts::is_managed.
  std::optional<diagnosis::UserLogin> user_login{};
  bool is_balanced_continuously = false;  // See Facts::is_balanced_continuously.
};

class Examiner {
 public:
  // `kafka` has the TLS and the login that brokers want; `plain` is for their metrics.
  Examiner(aio::Reactor& reactor, aio::Transport& kafka, aio::Transport& plain, Options options)
      : reactor_(reactor), kafka_(kafka), plain_(plain), options_(std::move(options)) {}

  // One look, judged against the last; the first tells only what needs no second one. After `cancel` it ends
  // within one time-out, with a report that is worth nothing.
  aio::Task<diagnosis::Report> examine(Target target, aio::CancelToken cancel = {});

  // For who asks once: looks for a few seconds, and for up to `patience` as long as a group or a copy has not
  // moved and nothing critical is found. `target` is asked before each look, with the id that the last one
  // has found; `on_wait` is told what has not moved.
  using NextTarget = std::function<aio::Task<Target>(std::string cluster_id)>;
  using Waiting = std::function<void(const std::vector<std::string>& undecided)>;
  aio::Task<diagnosis::Report> watch(NextTarget target, Waiting on_wait);

 private:
  // Gives the look that was the last one until then.
  aio::Task<diagnosis::Facts> look(Target target, aio::CancelToken cancel);

  aio::Reactor& reactor_;
  aio::Transport& kafka_;
  aio::Transport& plain_;
  const Options options_;
  diagnosis::Facts last_;
};

}  // namespace penstock::examination
