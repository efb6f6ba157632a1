#include "broker/mirror/mirror_coordinator.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/aio/backoff.h"
#include "broker/mirror/promotion.h"
#include "broker/mirror/topic_account.h"
#include "kafka/mirror/promotion_problems.h"
#include "kafka/restore_configs.h"

namespace penstock::mirror {

namespace {

constexpr base::Duration kClusterTick = base::milliseconds(250);
constexpr base::Duration kPromotionPauseMax = base::seconds(2);
constexpr base::Duration kDryRunLifetime = base::seconds(300);

Spec effective_spec(const Definition& definition) {
  Spec spec = definition.spec.value_or(Spec{});
  spec.paused &= !definition.is_dry_run();
  return spec;
}

}  // namespace

MirrorCoordinator::MirrorCoordinator(const BrokerContext& broker, Definition definition, StateLog& log)
    : definition_(std::move(definition)),
      spec_(effective_spec(definition_)),
      cluster_(broker.reactor, broker.links, kLocalTimeout, stopping_.token()),
      context_{broker,
               cluster_,
               definition_.is_dry_run() ? spec_.dry_run_of : definition_.name,
               spec_,
               definition_.revision,
               log,
               log.states().mirrors[definition_.name]} {
  if (const auto real = log.states().mirrors.find(spec_.dry_run_of); real != log.states().mirrors.end()) {
    context_.state = real->second;
    context_.state.revision.clear();
  }
  if (context_.state.created_ms == 0) context_.state.created_ms = broker.reactor.wall_ms();
  if (!definition_.source) {
    source_problems_.emplace();
    if (!definition_.error.empty())
      source_problems_->push_back({"InvalidSpec", "The mirror is invalid: " + definition_.error});
    return;
  }
  source_ = std::make_unique<SourceClient>(broker, definition_.name, *definition_.source);
  sync_ = std::make_unique<SourceSync>(context_, *source_);
}

void MirrorCoordinator::start() {
  update_state();
  aio::spawn(gate_, "mirror coordinator", context_.is_dry_run() ? expire_dry_run() : follow_cluster());
  if (sync_) aio::spawn(gate_, "mirror source", follow_source());
}

aio::Task<> MirrorCoordinator::stop() {
  stopping_.cancel();
  if (source_) source_->close();
  co_await gate_.close();
  if (source_) co_await source_->stop();
}

aio::Task<> MirrorCoordinator::follow_source() {
  do {
    std::vector<Problem> problems = co_await sync_->run();
    if (stopping_.is_cancelled()) co_return;
    for (const Problem& problem : problems) {
      const std::vector<Problem> before = source_problems_.value_or(std::vector<Problem>());
      if (std::ranges::find(before, problem.reason, &Problem::reason) == before.end())
        logger.warn("Mirror {}: {}", definition_.name, problem.message);
    }
    source_problems_ = std::move(problems);
    update_state();
    std::ignore = co_await context_.log.save();
  } while (co_await cluster_.pause(base::milliseconds(context_.broker.config.sync_interval_ms())));
}

aio::Task<> MirrorCoordinator::follow_cluster() {
  // Each attempt at a promotion appends the state, so one that is stuck slows down.
  aio::Backoff backoff(kClusterTick, kPromotionPauseMax);
  do {
    if (definition_.spec) co_await apply_rules();
    const bool was_promoting = co_await finish_promotions(context_);
    update_state();
    if (was_promoting) std::ignore = co_await context_.log.save();
    if (!was_promoting) backoff.reset();
  } while (co_await cluster_.pause(backoff.next()));
}

// The command that has started the dry run deletes it, unless it is killed.
aio::Task<> MirrorCoordinator::expire_dry_run() {
  while (co_await cluster_.pause(kDryRunLifetime)) {
    std::ignore = co_await cluster_.alter_configs_once(
        {metadata::ResourceType::kBroker, ""},
        {{std::string(kafka::kMirrorSpecPrefix) + definition_.name, std::nullopt},
         {std::string(kafka::kMirrorSourcePrefix) + definition_.name, std::nullopt}});
  }
}

// A change that fails is tried again at the next tick.
aio::Task<> MirrorCoordinator::apply_rules() {
  std::vector<LocalTopic> failing_over;
  for (const auto& [name, topic] : context_.local_topics()) {
    if (stopping_.is_cancelled()) co_return;
    const bool is_failover = spec_.promotes(name, kFailover);
    const bool was_excluded = topic.stop && topic.stop->reason == kExcluded;
    if (topic.stage == Stage::kClaim && (is_failover || !spec_.selects(name))) {
      std::ignore = co_await alter_local_topic(cluster_, definition_.name, topic,
                                               {{std::string(kafka::kReadOnlyConfig), std::nullopt}});
    } else if (topic.stage == Stage::kFollow && is_failover) {
      failing_over.push_back(topic);
    } else if (topic.stage == Stage::kFollow && !was_excluded && !spec_.selects(name)) {
      std::ignore = co_await stop_local_topic(cluster_, definition_.name, topic,
                                              {std::string(kExcluded), "the mirror no longer includes it"});
    } else if (was_excluded && spec_.selects(name)) {
      std::ignore = co_await alter_local_topic(cluster_, definition_.name, topic,
                                               {{std::string(kafka::kMirrorStoppedConfig), std::nullopt}});
    }
  }
  co_await begin_promotions(context_, std::move(failing_over), Stage::kFailover);
}

void MirrorCoordinator::update_topic(const LocalTopic& local, TopicState& state) const {
  state.is_lag_unknown = local.stage == Stage::kFollow && !(sync_ && sync_->lag().is_measured(local.name()));
  if (local.stage != Stage::kFollow) {
    state.phase = local.is_promoting() ? kPromoting : kPromoted;
    if (state.problem && state.problem->reason != "SourceWritten") state.problem.reset();
    if (local.is_promoting()) return;
    state.waiting_for.reset();
    if (!sync_ || sync_->topic_problems().contains(local.name())) return;
    if (auto withdrawn = check_promoted_topic(spec_, local.name())) {
      state.problem = std::move(withdrawn);
      state.is_lag_unknown = !sync_->lag().is_measured(local.name());
      // Unless the source is known to have the topic, this may be its only copy.
      if (state.is_lag_unknown) return;
      state.problem->message +=
          ". If it was a drill, and you need no record that was written here since, delete the topic and the "
          "drill's groups in this cluster to copy them again";
    }
    return;
  }
  const bool is_first_copy = !local.text(kafka::kMirrorCopyingConfig).empty();
  state.phase = local.stop                               ? kStopped
                : spec_.paused                           ? kPaused
                : spec_.promotes(local.name(), kPlanned) ? kCuttingOver
                : is_first_copy                          ? kCopying
                                                         : kMirroring;
  state.problem = local.stop;
  // Any other problem of the topic says more than the stall that it causes.
  if (!local.stop && sync_ && !sync_->topic_problems().contains(local.name()))
    state.problem = sync_->lag().stall_of(local.name());
  if (state.phase != kCuttingOver) state.waiting_for.reset();
}

void MirrorCoordinator::update_state() {
  MirrorState& state = context_.state;
  LocalTopics local = context_.local_topics();
  std::erase_if(local, [](const auto& entry) { return entry.second.stage == Stage::kClaim; });
  // The report of a deleted topic stays while a rule promotes it, so that it is not copied again.
  std::erase_if(state.topics, [&](const auto& entry) {
    if (local.contains(entry.first)) return false;
    // A failover leaves a topic without a copy behind, which is reported until the topic is excluded.
    if (entry.second.phase == kNotMirrored)
      return source_problems_ && !(spec_.selects(entry.first) && spec_.promotes(entry.first, kFailover));
    return !entry.second.promotion || !spec_.promotes(entry.first, kPlanned);
  });
  for (const auto& [name, topic] : local) update_topic(topic, state.topics[name]);
  account_for_failovers(state);
  if (!source_problems_) return;
  for (const auto& [name, problem] : sync_ ? sync_->topic_problems() : TopicProblems()) {
    if (!local.contains(name) && state.topics.size() >= 2 * kMirrorTopicsMax) continue;
    TopicState& topic = state.topics[name];
    if (!local.contains(name)) topic.phase = kNotMirrored;
    if (!topic.problem) topic.problem = problem;
  }
  // A mirror whose topics are all promoted no longer needs its source.
  const auto needs_source = [](const auto& topic) { return topic.second.is_following(); };
  const bool is_complete =
      !spec_.promote.empty() && !local.empty() && std::ranges::none_of(state.topics, needs_source);
  state.problems = is_complete ? std::vector<Problem>() : *source_problems_;
  state.revision = definition_.revision;
}

}  // namespace penstock::mirror
