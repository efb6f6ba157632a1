// Decides whether a pending deletion still applies to its topic.
//
// A deletion applies only to the contents for which it was requested. Restores, mirrors and promotions keep a
// topic's ID, but each leaves a lasting trace in its configs, so the operator need not have seen it happen.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <string>

#include "operator/admin/topic_admin.h"
#include "operator/resources/desired/deleted_topic.h"

namespace penstock::reconcile {

// Returns a text that changes with every restore, mirror and promotion of a topic. It is empty for a topic
// that has had none of them. It is stored in status.contentsRevision and in marks, so its form must not
// change.
std::string contents_revision(const Configs& configs);

struct DeletionDecision {
  enum class Action : std::uint8_t {
    kDelete,    // The topic is deleted once the mark is due.
    kTakeBack,  // A KafkaTopic manages the topic again.
    kCancel,    // The topic stays without a KafkaTopic.
    kForget,    // The topic is gone or was taken back, so only the mark is left.
  };
  Action action = Action::kCancel;
  std::string why{};  // For kCancel, this is a clause about the topic.
};

// `live` is the topic that has the marked name now, or null if there is none.
DeletionDecision decide_deletion(const resources::DeletedTopic& mark, const TopicState* live,
                                 bool has_resource);

}  // namespace penstock::reconcile
