// What the steps of one mirror's coordinator work with.
//
// Threads: the reactor of the mirrors. Lifetime: all references outlive those steps.
#pragma once

#include <map>
#include <string>

#include "broker/mirror/local_topic.h"
#include "broker/mirror/state_log.h"
#include "kafka/mirror/spec.h"

namespace penstock::mirror {

using TopicProblems = std::map<std::string, Problem>;

struct MirrorContext {
  const BrokerContext& broker;
  const ClusterClient& cluster;
  const std::string& name;
  const Spec& spec;
  const std::string& revision;
  StateLog& log;
  // Two loops change this, so a reference to one of its topics does not last across a suspension.
  MirrorState& state;

  // A dry run changes nothing but its own state.
  bool is_dry_run() const { return !spec.dry_run_of.empty(); }
  LocalTopics local_topics() const { return read_local_topics(cluster.image(), name); }
};

}  // namespace penstock::mirror
