// Topics as they were when their KafkaTopics were last found to be as asked.
//
// No watch tells of changes in Kafka. So all topics of a cluster are looked at together now and then, two
// requests for kLookedAtOnce of them, and only those that differ are reconciled. Each change of a topic is a
// record of the cluster's metadata: while none is committed nobody looks, and thousands that rest cost
// nothing.
//
// Threads: one reactor. Bounds: one entry for each KafkaTopic and each KafkaCluster.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/aio/task.h"
#include "base/error.h"
#include "operator/admin/topic_admin.h"
#include "operator/kube/object/object.h"

namespace penstock::reconcile {

struct Deps;

class SettledTopics {
 public:
  // Around each pass over a KafkaTopic. `key`: its "NAMESPACE/NAME".
  void begin_pass(const std::string& key) { notes_[key] = {.is_under_way = true}; }
  void end_pass(const std::string& key);
  bool is_under_way(const std::string& key) const;
  // What the pass has found. False, and nothing is noted, when forget() was called since it began: it may
  // have seen what was before the news.
  bool note(const std::string& key, std::string topic_name, const kube::Json& resource,
            const TopicState& state);
  // There is news of the topic.
  void forget(const std::string& key) { notes_.erase(key); }
  // Whether the resource is the very version that was noted.
  bool is_seen(const std::string& key, const kube::Json& resource) const;
  // The name of the topic; empty when nothing was noted.
  std::string topic_name_of(const std::string& key) const;
  // False for one that was not noted.
  bool is_as_noted(const std::string& key, const TopicState& state) const;

  // All topics of a cluster were looked at, after its metadata had been committed up to `offset`; -1:
  // unknown.
  void note_look(const std::string& cluster_key, std::int64_t offset);
  // Whether it stood there at two looks already. Not one: the broker that was asked may have been behind.
  bool is_quiet(const std::string& cluster_key, std::int64_t offset) const;
  void forget_cluster(const std::string& cluster_key) { looks_.erase(cluster_key); }
  // A look has found the topic as it was noted.
  void confirm(const std::string& key) { notes_.at(key).is_confirmed = true; }
  bool is_confirmed(const std::string& key) const;

 private:
  // Of all that a reconciler would put right or report.
  static std::size_t mark_of(const TopicState& state);

  struct Note {
    std::string topic_name;
    std::string version;  // Of the resource.
    std::size_t mark = 0;
    bool is_under_way = false;  // Then there is nothing else yet.
    bool is_confirmed = false;
  };
  struct Looks {
    std::int64_t offset = -1;
    int count = 0;  // In a row, at that offset.
  };
  std::map<std::string, Note> notes_;
  std::map<std::string, Looks> looks_;
};

inline constexpr std::size_t kLookedAtOnce = 200;

// The keys of the cluster's KafkaTopics that are worth a pass although nothing watched has changed; they are
// forgotten. None while no broker is ready. ERRORS: those of TopicAdmin.
aio::Task<base::Result<std::vector<std::string>>> find_unsettled(Deps& deps, std::string ns,
                                                                 std::string cluster_name);

}  // namespace penstock::reconcile
