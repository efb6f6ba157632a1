// The states of a topic and the transitions between them, which KafkaTopics, pending deletions, restores and
// mirrors all follow. A topic has one state and one owner at a time.
//
// Threads: It has constants and pure functions.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "kafka/mirror_configs.h"

namespace penstock::kafka::lifecycle {

// The penstock.read.only of a topic that is being restored starts with this, followed by the backup's name.
inline constexpr std::string_view kRestoreOwnerPrefix = "restore/";

enum class State : std::uint8_t {
  kLive,       // Its producers own the records.
  kRestoring,  // The restore that penstock.read.only names owns them.
  kMirrored,   // The mirror that penstock.read.only names owns them, the partitions and kMirroredConfigs.
  kPendingDeletion,  // Only the operator knows this state. To the brokers, the topic is live.
};

enum class Event : std::uint8_t {
  kApply,  // A KafkaTopic applies what the topic's owner leaves to it.
  kPrune,  // Its KafkaTopic has been deleted with deletionPolicy Delete.
  kRestore,
  kMirror,
  kRelease,  // The restore has ended, or the topic is promoted.
};

struct Transition {
  State from;
  Event event;
  State to;
};

// A restore or a mirror must also prove that the topic has never had a record. A topic whose deletion is
// pending takes the transitions of a live one, and the operator checks kPrune again before it deletes the
// topic.
inline constexpr auto kTransitions = std::to_array<Transition>({
    {State::kLive, Event::kApply, State::kLive},
    {State::kLive, Event::kPrune, State::kPendingDeletion},
    {State::kLive, Event::kRestore, State::kRestoring},
    {State::kLive, Event::kMirror, State::kMirrored},
    {State::kRestoring, Event::kRelease, State::kLive},
    {State::kMirrored, Event::kApply, State::kMirrored},
    {State::kMirrored, Event::kRelease, State::kLive},
});

// Returns nothing if the state does not allow the event.
constexpr std::optional<State> next(State state, Event event) {
  for (const Transition& row : kTransitions) {
    if (row.from == state && row.event == event) return row.to;
  }
  return std::nullopt;
}

// `owner` is the topic's penstock.read.only, or empty. `own_value` is the value that the caller has set
// itself.
constexpr State state_of(std::string_view owner, std::string_view own_value = {}) {
  if (is_mirror_owner(owner)) return State::kMirrored;
  return owner.empty() || owner == own_value ? State::kLive : State::kRestoring;
}

// Returns whether penstock.read.only may change in this way. A mirror keeps its topic through all stages.
constexpr bool may_change_owner(std::string_view from, std::string_view to) {
  const State before = state_of(from);
  const State after = state_of(to);
  // Only the value with which an administrator has made a topic read-only can change freely.
  if (before == after && (from.starts_with(kRestoreOwnerPrefix) || to.starts_with(kRestoreOwnerPrefix)))
    return from == to;
  if (before == after) return mirror_of_owner(from) == mirror_of_owner(to);
  const Event event = after == State::kLive       ? Event::kRelease
                      : after == State::kMirrored ? Event::kMirror
                                                  : Event::kRestore;
  return next(before, event) == after;
}

}  // namespace penstock::kafka::lifecycle
