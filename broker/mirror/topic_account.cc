#include "broker/mirror/topic_account.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "kafka/mirror_configs.h"

namespace penstock::mirror {

namespace {

std::int64_t fewest_replicas(const metadata::Topic& topic) {
  std::int64_t fewest = INT64_MAX;
  for (const auto& partition : topic.partitions) {
    if (partition)
      fewest = std::min<std::int64_t>(
          fewest, std::ssize(partition->replicas) - std::ssize(partition->adding_replicas));
  }
  return fewest;
}

class TopicAccount {
 public:
  TopicAccount(const MirrorContext& context, const TopicSync& sync, Findings& findings)
      : context_(context), sync_(sync), findings_(findings), local_(context.local_topics()) {}

  std::map<std::string, std::int64_t> run(const SourceCluster& source) {
    for (const auto& [name, problem] : sync_.problems()) add_missing(name, problem.message);
    for (const auto& [name, topic] : local_) {
      if (topic.stop && topic.stop->reason != kExcluded) add_missing(name, topic.stop->message);
    }
    for (const auto& [name, theirs] : source.topics) {
      if (context_.spec.selects(name) && !theirs.is_internal && !sync_.problems().contains(name))
        add_topic(name, theirs);
    }
    add_summaries();
    add_configs();
    return std::move(first_copies_);
  }

 private:
  using State = account::State;

  void add_missing(const std::string& name, const std::string& why) {
    findings_.add(State::kMissing, "Topic/" + name, fmt::format("The topic {} is not copied: {}.", name, why),
                  {name});
  }

  // A mirror that is deleted and created again finds the topics that it had promoted, but not their reports.
  void add_promoted(const LocalTopic& ours, const SourceTopic& theirs) {
    const auto state = context_.state.topics.find(ours.name());
    if (state != context_.state.topics.end() && state->second.promotion) return;
    findings_.add(
        ours.is_copy_of(theirs.id) ? State::kUnknown : State::kMissing, "Topic/" + ours.name(),
        fmt::format("An earlier mirror has promoted {}, so it lacks what the source has received since. If "
                    "you need no record that only this cluster has, delete it here to copy it again. "
                    "Otherwise exclude it.",
                    ours.name()),
        {ours.name()});
  }

  void add_topic(const std::string& name, const SourceTopic& theirs) {
    const auto ours = local_.find(name);
    const bool has_copy = ours != local_.end() && ours->second.stage != Stage::kClaim;
    if (has_copy && ours->second.stage == Stage::kPromoted) return add_promoted(ours->second, theirs);
    if (has_copy ? !ours->second.is_fetched() : !context_.is_dry_run()) return;
    ++topics_;
    partitions_ += std::ssize(theirs.leaders);
    const TopicPtr existing = context_.cluster.image()->topic(name);
    const std::int64_t replicas =
        existing ? fewest_replicas(*existing) : sync_.creator().replicas_for(theirs);
    if (replicas < std::min(theirs.replicas, kCopiedReplicasMax)) with_fewer_replicas_.push_back(name);
    const bool is_tiered = has_copy
                               ? ours->second.text("remote.storage.enable") == "true"
                               : sync_.tiered_topics().contains(name) && sync_.creator().has_tiered_storage();
    if (sync_.tiered_topics().contains(name) && !sync_.creator().has_tiered_storage())
      untiered_.push_back(name);
    if (!is_tiered && (!has_copy || !ours->second.text(kafka::kMirrorCopyingConfig).empty()))
      first_copies_[name] = replicas;
    if (matches_any(context_.spec.accept_data_loss, name)) with_accepted_loss_.push_back(name);
  }

  void add_summaries() {
    if (topics_ == 0) return;
    findings_.add(
        State::kIncluded, "Topics",
        fmt::format("{} with {}.", base::counted(topics_, "topic"), base::counted(partitions_, "partition")));
    if (!with_accepted_loss_.empty())
      findings_.add(
          State::kAccepted, "Records",
          fmt::format("These topics skip the records that the source removes before they are copied: {}.",
                      base::some_of(with_accepted_loss_)));
    if (with_fewer_replicas_.empty()) {
      findings_.add(State::kIncluded, "Replicas",
                    "Each topic has as many replicas as in the source, or at least three.");
    } else {
      findings_.add(
          State::kMissing, "Replicas",
          fmt::format("These topics have fewer replicas than in the source: {}. Add brokers if necessary, "
                      "and raise their replication factor.",
                      base::some_of(with_fewer_replicas_)),
          with_fewer_replicas_);
    }
    if (!untiered_.empty())
      findings_.add(
          State::kMissing, "TieredStorage",
          fmt::format("These topics are tiered in the source, but this cluster has no tiered storage, so its "
                      "disks hold all their records: {}.",
                      base::some_of(untiered_)),
          untiered_);
  }

  void add_configs() {
    const auto list = [](const std::set<std::string>& names) {
      return base::some_of({names.begin(), names.end()});
    };
    findings_.add(State::kIncluded, "Configs",
                  "The retention, compaction, size and timestamp configs of topics.");
    if (!sync_.skipped_configs().empty())
      findings_.add(State::kOmitted, "Configs",
                    fmt::format("These topic configs, or their values, are not supported here: {}.",
                                list(sync_.skipped_configs())));
    if (!sync_.cluster_configs().empty())
      findings_.add(
          State::kOmitted, "Configs",
          fmt::format(
              "Topics of the source set these configs, but their copies have this cluster's values: {}.",
              list(sync_.cluster_configs())));
    findings_.add(State::kOmitted, "Settings",
                  "Users, quotas, transactional IDs and the configs of brokers and groups are never copied.");
  }

  const MirrorContext& context_;
  const TopicSync& sync_;
  Findings& findings_;
  const LocalTopics local_;
  std::int64_t topics_ = 0;
  std::int64_t partitions_ = 0;
  std::vector<std::string> with_fewer_replicas_;
  std::vector<std::string> untiered_;
  std::vector<std::string> with_accepted_loss_;
  std::map<std::string, std::int64_t> first_copies_;
};

}  // namespace

std::map<std::string, std::int64_t> account_for_topics(const MirrorContext& context,
                                                       const SourceCluster& source, const TopicSync& sync,
                                                       Findings& findings) {
  return TopicAccount(context, sync, findings).run(source);
}

void account_for_failovers(MirrorState& state) {
  constexpr std::string_view kItem = "Failover";
  std::vector<std::string> names;
  std::int64_t missing = 0;
  for (const auto& [name, topic] : state.topics) {
    if (!topic.promotion || topic.promotion->mode != kFailover) continue;
    names.push_back(name);
    missing += topic.promotion->missing_records;
  }
  state.account.remove(kItem);
  if (names.empty()) return;
  state.account.add(
      {account::State::kAccepted, std::string(kItem),
       fmt::format("The failover of {} has left behind {} that the source was known to have, and all later "
                   "ones. A transaction may be partial, and a group's offsets may not match its results.",
                   base::some_of(names), base::counted(missing, "record"))});
}

}  // namespace penstock::mirror
