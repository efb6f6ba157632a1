#include "broker/replication/replica_manager.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/aio/backoff.h"
#include "base/aio/cross_reactor.h"
#include "base/aio/sleep.h"
#include "base/open_files.h"
#include "broker/replication/batches.h"
#include "broker/replication/logger.h"
#include "broker/replication/shard.h"
#include "broker/storage/active_file.h"
#include "broker/storage/producer_budget.h"
#include "broker/storage/segment_cache.h"
#include "broker/storage/tail_cache.h"

namespace penstock::replication {

// A partition that this broker has started to lead in a new leader epoch.
struct NewLeader {
  std::string name;
  kafka::LeaderEpoch epoch;
  kafka::Offset log_end;
};

namespace {

// How many logs are opened at the same time.
constexpr std::size_t kOpenersMax = 4;
// Between two tries of replicas that found no room.
constexpr base::Duration kRoomPauseMin = base::seconds(1);
constexpr base::Duration kRoomPauseMax = base::seconds(60);

// A refetch stops while the disk still has the space that so many logs need to close, which is 64 MiB.
constexpr std::size_t kRefetchHeadroomLogs = 4096;

// Connections need files too.
std::size_t active_files_max() { return base::open_files_max() / 2; }

// How many old segments of all logs stay open for their readers.
std::size_t old_segments_max() { return base::open_files_max() / 8; }

// The hosted partition gets the role that the image gives it.
void assume_role(Partition& partition, const LocalReplica& replica, kafka::NodeId self, base::MonoTime now) {
  if (replica.leader == self) {
    partition.become_leader(replica, now);
    return;
  }
  partition.follow(replica);
}

storage::TopicPartition log_name_of(const LocalReplica& replica) {
  return {.topic = replica.topic, .partition = replica.key.partition};
}

// Blocks. The log's file is closed again if file descriptors are scarce.
base::Result<std::unique_ptr<storage::Log>> open_log_of(storage::LogDirectory& logs,
                                                        const LocalReplica& replica,
                                                        storage::LogOptions options) {
  const std::shared_ptr<storage::ActiveFiles> files = options.active_files;
  TRY_ASSIGN(auto opened, logs.open_log(log_name_of(replica), std::move(options)));
  if (!files->are_scarce()) return opened;
  TRY(opened->flush());
  opened->rest();
  return opened;
}

void report_recovery(const std::string& name, const storage::RecoveryReport& report) {
  if (report.reason.empty()) return;
  logger.warn("Log recovery of partition {} discarded {} bytes, starting in {} at position {}: {}{}", name,
              report.dropped_bytes, report.bad_file, report.bad_position, report.reason,
              report.is_mid_log ? " (valid batches after this position were also discarded)" : "");
}

// Logs one line for a whole metadata change. Partitions with records come first and get a longer list,
// because their leadership changes are the ones that people search for.
void report_new_leaders(std::vector<NewLeader> leaders) {
  constexpr std::size_t kListedMin = 3;
  constexpr std::size_t kListedMax = 50;
  if (leaders.empty()) return;
  const auto has_records = [](const NewLeader& leader) { return leader.log_end > kafka::Offset{0}; };
  std::ranges::sort(leaders, {}, [&](const NewLeader& leader) {
    return std::pair(!has_records(leader), std::string_view(leader.name));
  });
  const auto with_records = static_cast<std::size_t>(std::ranges::count_if(leaders, has_records));
  const std::size_t listed = std::min(leaders.size(), std::clamp(with_records, kListedMin, kListedMax));
  std::string list;
  for (const NewLeader& leader : std::span(leaders).first(listed)) {
    list += fmt::format("{}{} (epoch {}, offset {})", list.empty() ? "" : ", ", leader.name, leader.epoch,
                        leader.log_end);
  }
  if (listed < leaders.size()) list += fmt::format(" and {} more", leaders.size() - listed);
  logger.info("Became leader of {} partition(s): {}", leaders.size(), list);
}

}  // namespace

// Holds one replica of a metadata change while it is opened and given its role.
struct ReplicaManager::Assignment {
  const LocalChanges::Hosted& hosted;
  std::unique_ptr<Partition> created{};  // Its reactor does not have it yet.
  bool is_done = false;                  // It has its role, or its log could not be opened.
  std::optional<NewLeader> new_leader{};
};

ReplicaManager::ReplicaManager(kafka::NodeId self, const ReplicationConfig& config,
                               std::vector<aio::Reactor*> reactors, storage::LogDirectory& logs)
    : self_(self),
      config_(config),
      logs_(logs),
      producer_budget_(std::make_shared<storage::ProducerBudget>(INT64_MAX)),
      tail_cache_budget_(std::make_shared<storage::TailCacheBudget>(config.tail_cache_bytes_max())),
      segment_cache_(std::make_shared<storage::SegmentCache>(
          old_segments_max(), static_cast<std::size_t>(config.index_cache_bytes_max()))) {
  BASE_ASSERT(!reactors.empty(), "replicas need a reactor");
  set_throttled_rates(config.leader_throttled_rate(), config.follower_throttled_rate());
  set_partitions_verified(config.is_partition_verified());
  verification_terms_.pause_max = base::milliseconds(config.verification_pause_max_ms());
  verification_terms_.patience = base::milliseconds(config.verification_patience_ms());
  for (aio::Reactor* reactor : reactors) {
    shards_.push_back(std::make_unique<Shard>(*reactor));
    shards_.back()->set.set_quotas(&quotas_);
    shards_.back()->set.leader_context() = {.lease = &lease_, .marks = &marks_};
    shards_.back()->set.set_disk_reads(&disk_reads_);
    shards_.back()->set.set_verification_terms(&verification_terms_);
    shards_.back()->set.on_disk_failure([this](const base::Error& error) { fail(error); });
  }
  set_skips_uploaded_records(config.skips_uploaded_records());
  set_active_files_max(active_files_max());
  set_disk_admission(std::make_shared<DiskAdmission>());
}

ReplicaManager::~ReplicaManager() = default;

void ReplicaManager::fail(const base::Error& error) {
  // Too many open files say nothing of the disk.
  if (error.code() == base::Errc::kLimitExceeded || is_of_this_log(error)) return;
  if (!has_failed_.exchange(true))
    logger.error("Log directory {} has failed: {}", logs_.path(), error.what());
}

void ReplicaManager::set_disk_admission(const std::shared_ptr<DiskAdmission>& admission) {
  for (const std::unique_ptr<Shard>& shard : shards_) shard->set.set_disk_admission(admission);
}

void ReplicaManager::set_skips_uploaded_records(bool is_enabled) {
  for (const std::unique_ptr<Shard>& shard : shards_) shard->set.set_skips_uploaded_records(is_enabled);
}

void ReplicaManager::on_damage(const Partition::DamageListener& call) {
  for (const std::unique_ptr<Shard>& shard : shards_) shard->set.on_damage(call);
}

void ReplicaManager::set_active_files_max(std::size_t files_max) {
  const std::size_t each = std::max<std::size_t>(files_max / shards_.size(), 1);
  for (const std::unique_ptr<Shard>& shard : shards_)
    shard->active_files = std::make_shared<storage::ActiveFiles>(each);
}

PartitionSet& ReplicaManager::set(std::size_t owner) { return shards_[owner]->set; }

void ReplicaManager::connect(aio::Reactor& home, ReplicaLinks links) {
  BASE_ASSERT(links.transports.size() == shards_.size(), "each reactor has its transport");
  isr_mailbox_ = std::make_shared<IsrMailbox>(home, self_, std::move(links.controller));
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    Shard& shard = *shards_[i];
    const DirectChannel::Parts own{*shard.reactor, *links.transports[i], shard.gate, self_,
                                   base::milliseconds(config_.replica_socket_timeout_ms())};
    for (const FetchClass fetch_class : {FetchClass::kInSync, FetchClass::kBulk})
      shard.merged_fetchers[fetch_class] = std::make_shared<MergedFetchers>(own);
    shard.fetchers = std::make_unique<ReplicaFetchers>(
        self_, config_, shard.set, own.transport, shard.gate,
        [this] { return !disk_admission().is_low() && has_room_(kRefetchHeadroomLogs); },
        [this, i, own](kafka::NodeId leader, FetchClass fetch_class) -> std::unique_ptr<FetchChannel> {
          // Reactors whose indexes leave the same remainder share a connection. The leader's ID selects its
          // owner.
          const auto connections = static_cast<std::size_t>(config_.fetch_connections_max());
          const std::size_t first = i % connections;
          const std::size_t members = (shards_.size() - first - 1) / connections + 1;
          if (members == 1)
            return std::make_unique<DirectChannel>(own, std::make_shared<kafka::ReceiveTime>());
          const std::size_t owner = first + static_cast<std::size_t>(leader.value()) % members * connections;
          return shards_[owner]
              ->merged_fetchers.at(fetch_class)
              ->channel(own.reactor, leader, {i, ++shards_[i]->channels_opened});
        });
    shard.survival_checker = std::make_unique<SurvivalChecker>(shard.set, own);
    shard.set.leader_context().unsettled = &shard.survival_checker->writes();
    shard.set.on_follower_flushed([&shard] { shard.fetchers->wake(); });
    shard.set.set_proposal_sender([mailbox = isr_mailbox_, &shard](IsrProposal proposal) {
      mailbox->submit(std::move(proposal), shard.set);
    });
  }
}

aio::Task<> ReplicaManager::set_peers(aio::Reactor& home, PeersPtr peers) {
  for (const std::unique_ptr<Shard>& shard : shards_) {
    auto set = [&] {
      shard->set.set_peers(peers);
      if (shard->fetchers) shard->fetchers->wake();
      return true;
    };
    co_await aio::run_on(home, *shard->reactor, std::move(set));
  }
}

aio::Task<> ReplicaManager::follow_successions(aio::Reactor& home,
                                               const std::vector<LocalChanges::Succession>& successions) {
  for (const std::unique_ptr<Shard>& shard : shards_) {
    auto resign = [&] {
      for (const auto& [key, leader, epoch] : successions) {
        if (Partition* partition = shard->set.find(key)) {
          partition->resign(Role::kOffline, leader, epoch);
        } else if (UnsettledWrites* unsettled = shard->set.leader_context().unsettled) {
          unsettled->set_leader(key, leader, epoch);
        }
      }
      return true;
    };
    co_await aio::run_on(home, *shard->reactor, std::move(resign));
  }
}

aio::Task<> ReplicaManager::apply(aio::Reactor& home, LocalChanges changes) {
  while (const auto running = applying_) co_await running->wait();
  const aio::Completion<bool> over = applying_.emplace();
  // First: whom a partition is fetched from, and who may join its ISR.
  if (changes.peers != nullptr) co_await set_peers(home, std::move(changes.peers));
  if (!changes.successions.empty()) co_await follow_successions(home, changes.successions);
  note_given_up(changes);
  co_await add_those_without_room(home, changes);
  const bool may_change_disk = changes.scope != LocalChanges::Scope::kPast;
  if (may_change_disk) co_await let_go_unwanted(home, changes);
  if (changes.scope == LocalChanges::Scope::kAll) unopened_.clear();
  for (const PartitionKey& key : changes.removed) unopened_.erase(key);
  co_await host_all(home, std::move(changes.hosted), may_change_disk);
  unopened_count_ = unopened_.size();
  if (!changes.configured.empty()) co_await configure(home, std::move(changes.configured), may_change_disk);
  if (may_change_disk && !std::exchange(is_present_known_, true)) co_await start_retention(home);
  if (may_change_disk && !without_room_.empty() && !std::exchange(is_trying_again_, true))
    aio::spawn(gate_, "replicas without room", try_again(home));
  applying_.reset();
  over.set(true);
}

// Nobody says when a file is closed or something is removed from the disk.
aio::Task<> ReplicaManager::try_again(aio::Reactor& home) {
  for (aio::Backoff backoff(kRoomPauseMin, kRoomPauseMax); !without_room_.empty();) {
    logger.warn(
        "Failed to open {} replica(s), which stay offline: not enough disk space or file descriptors; "
        "retrying in {} s",
        without_room_.size(), backoff.delay() / base::seconds(1));
    if (!co_await aio::sleep_for(home, backoff.next(), stopping_.token())) break;
    co_await apply(home, {});
  }
  is_trying_again_ = false;
}

aio::Task<> ReplicaManager::add_those_without_room(aio::Reactor& home, LocalChanges& changes) {
  if (changes.scope != LocalChanges::Scope::kChange) without_room_.clear();
  if (without_room_.empty()) co_return;
  for (const PartitionKey& key : changes.removed) without_room_.erase(key);
  for (const LocalChanges::Hosted& hosted : changes.hosted) without_room_.erase(hosted.replica.key);
  for (const auto& [topic, settings] : changes.configured) {
    auto at = without_room_.lower_bound({topic, kafka::PartitionId(0)});
    for (; at != without_room_.end() && at->first.topic_id == topic; ++at) at->second.settings = settings;
  }
  const bool has_room =
      co_await aio::run_blocking(home, [this, logs = hosted_.size()] { return has_room_(logs); });
  for (const auto& [key, hosted] : without_room_) {
    if (has_room || on_disk_.contains({hosted.replica.topic, key.partition}))
      changes.hosted.push_back(hosted);
  }
}

aio::Task<> ReplicaManager::host_all(aio::Reactor& home, std::vector<LocalChanges::Hosted> hosted,
                                     bool may_create) {
  if (!may_create) {
    std::erase_if(hosted, [this](const LocalChanges::Hosted& wanted) {
      const PartitionKey& key = wanted.replica.key;
      const auto found = on_disk_.find({wanted.replica.topic, key.partition});
      return found == on_disk_.end() || found->second.topic_id != key.topic_id;
    });
  }
  if (hosted.empty()) co_return;
  co_await create_logs(home, hosted);
  std::vector<NewLeader> new_leaders;
  // After a crash, the adjacent logs of one busy topic can hold most of the records to recover.
  const bool may_recover = !is_present_known_ && !logs_.was_clean();
  co_await run_in_batches(
      home, std::span(hosted), is_present_known_ ? kOpenersMax : kStartupOpenersMax,
      [&](auto batch) { return host(home, batch, may_create, new_leaders); },
      may_recover ? 1 : kBatchItemsMax);
  report_new_leaders(std::move(new_leaders));
}

// Creates the directories of many new replicas together. prepare_log() creates whichever are still missing.
aio::Task<> ReplicaManager::create_logs(aio::Reactor& home, const std::vector<LocalChanges::Hosted>& hosted) {
  // A batch may flush the whole file system, which must cost less than the flushes that it saves.
  constexpr std::size_t kBatchMin = 512;
  constexpr std::size_t kBatchMax = 2048;
  std::size_t log_count = hosted_.size();
  for (auto next = hosted.begin(); next != hosted.end();) {
    storage::LogDirectory::NewLogs batch;
    for (; next != hosted.end() && batch.size() < kBatchMax; ++next) {
      storage::TopicPartition name = log_name_of(next->replica);
      if (!on_disk_.contains(name)) batch.emplace_back(std::move(name), next->replica.key.topic_id);
    }
    if (batch.size() < kBatchMin) co_return;
    log_count += batch.size();
    const auto create = [&] {
      return has_room_(log_count + batch.size()) ? logs_.create_logs(batch) : decltype(batch)();
    };
    for (const auto& [name, topic_id] : co_await aio::run_blocking(home, create))
      on_disk_[name] = {.topic_id = topic_id};
  }
}

aio::Task<> ReplicaManager::host(aio::Reactor& home, std::span<const LocalChanges::Hosted> batch,
                                 bool is_present, std::vector<NewLeader>& new_leaders) {
  std::vector<Assignment> assignments;
  assignments.reserve(batch.size());
  for (const LocalChanges::Hosted& hosted : batch) assignments.push_back({hosted});
  co_await open_logs(home, assignments, is_present);
  std::map<std::size_t, std::vector<Assignment*>> by_owner;
  for (Assignment& assignment : assignments) {
    if (!assignment.is_done) by_owner[owner(assignment.hosted.replica.key)].push_back(&assignment);
  }
  for (const auto& [index, owned] : by_owner) {
    co_await aio::run_on(home, *shards_[index]->reactor, [&] {
      for (Assignment* assignment : owned) assignment->is_done = install(*assignment, is_present);
      return true;
    });
  }
  for (Assignment& assignment : assignments) {
    const PartitionKey& key = assignment.hosted.replica.key;
    Shard& shard = shard_of(key);
    const auto finish = [&] { return shard.set.finish_truncation(key); };
    while (!assignment.is_done && co_await aio::call_on(home, *shard.reactor, finish))
      assignment.is_done =
          co_await aio::run_on(home, *shard.reactor, [&] { return install(assignment, is_present); });
    if (!assignment.is_done && !has_failed_) {
      // The truncation could not be saved, and no metadata change will repeat this election.
      const bool is_healthy = co_await aio::run_on(home, *shard.reactor, [&] {
        const Partition* partition = shard.set.find(key);
        return partition != nullptr && !partition->log().is_poisoned();
      });
      if (is_healthy) without_room_.insert_or_assign(key, assignment.hosted);
    }
    if (assignment.new_leader) new_leaders.push_back(std::move(*assignment.new_leader));
  }
}

bool ReplicaManager::install(Assignment& assignment, bool is_present) {
  const LocalChanges::Hosted& hosted = assignment.hosted;
  Shard& shard = shard_of(hosted.replica.key);
  if (assignment.created) shard.set.add(std::move(assignment.created));
  Partition* partition = shard.set.find(hosted.replica.key);
  if (partition == nullptr) return true;
  if (is_present && !hosted.settings.log.is_tiered) partition->forget_remote_offsets();
  // A leader appends at once, which a truncated log must not do before that is saved.
  if (hosted.replica.leader == self_ && partition->is_truncation_unsaved()) return false;
  const bool was_leader = partition->role() == Role::kLeader;
  const kafka::LeaderEpoch epoch_before = partition->leader_epoch();
  assume_role(*partition, hosted.replica, self_, shard.reactor->now());
  if (partition->role() == Role::kLeader && (!was_leader || partition->leader_epoch() != epoch_before))
    assignment.new_leader =
        NewLeader{partition->name(), partition->leader_epoch(), partition->log_end_offset()};
  if (shard.fetchers) shard.fetchers->update(*partition, hosted.replica.topic);
  shard.set.start_background_work(*partition);
  return true;
}

aio::Task<> ReplicaManager::open_logs(aio::Reactor& home, std::vector<Assignment>& batch, bool is_present) {
  struct Opening {
    Assignment& assignment;
    base::Result<storage::LogOptions> options;
    base::Result<std::unique_ptr<storage::Log>> log{};
  };
  std::vector<Opening> openings;
  for (Assignment& assignment : batch) {
    if (hosted_.contains(assignment.hosted.replica.key)) {
      without_room_.erase(assignment.hosted.replica.key);
      continue;
    }
    auto options = co_await prepare_log(home, assignment.hosted, is_present);
    openings.push_back({assignment, std::move(options)});
  }
  if (openings.empty()) co_return;
  co_await aio::run_blocking(home, [&] {
    for (auto& [assignment, options, log] : openings) {
      log = options ? open_log_of(logs_, assignment.hosted.replica, std::move(*options))
                    : base::fail(options.error());
    }
    return true;
  });
  for (auto& [assignment, options, log] : openings) {
    const LocalChanges::Hosted& hosted = assignment.hosted;
    if (!log) {
      note_unopened(hosted, log.error());
      assignment.is_done = true;
      continue;
    }
    const PartitionKey& key = hosted.replica.key;
    without_room_.erase(key);
    unopened_.erase(key);
    const std::string name = hosted_.emplace(key, log_name_of(hosted.replica)).first->second.to_string();
    report_recovery(name, (*log)->recovery());
    assignment.created =
        std::make_unique<Partition>(key, name, self_, std::move(*log), hosted.settings.partition);
  }
}

void ReplicaManager::note_unopened(const LocalChanges::Hosted& hosted, const base::Error& error) {
  const PartitionKey& key = hosted.replica.key;
  // Of those that are tried again, each is named once.
  const bool may_pass = error.code() == base::Errc::kLimitExceeded || error.code() == base::Errc::kNoSpace;
  const bool is_known = may_pass && !without_room_.insert_or_assign(key, hosted).second;
  if (!may_pass) without_room_.erase(key);
  if (!is_known)
    logger.error("Partition {} is offline on this broker because its log could not be opened: {}",
                 log_name_of(hosted.replica).to_string(), error.what());
  unopened_.insert(key);
  if (!may_pass) fail(error);
}

aio::Task<base::Result<storage::LogOptions>> ReplicaManager::prepare_log(aio::Reactor& home,
                                                                         const LocalChanges::Hosted& hosted,
                                                                         bool is_present) {
  const storage::TopicPartition name = log_name_of(hosted.replica);
  const base::Uuid topic_id = hosted.replica.key.topic_id;
  storage::LogOptions options;
  options.config = hosted.settings.log;
  options.is_config_current = is_present;
  options.producer_id_expiration_ms = config_.producer_id_expiration_ms();
  options.producer_budget = producer_budget_;
  options.opened_ms = home.wall_ms();
  options.has_other_replicas = hosted.replica.replicas.size() > 1;
  options.tail_cache_budget = tail_cache_budget_;
  options.segment_cache = segment_cache_;
  options.active_files = shard_of(hosted.replica.key).active_files;
  const auto known = on_disk_.find(name);
  if (known != on_disk_.end() && !known->second.topic_id && !options.has_other_replicas) {
    // An empty log in its place would hide the only copy of the records.
    co_return base::fail(
        base::Errc::kCorrupt,
        fmt::format("{0}/{1}/partition.metadata is missing or malformed. If the directory belongs to another "
                    "topic, move it away and restart the broker. Otherwise restart it after you run: printf "
                    "'version: 0\\ntopic_id: {2}' > {0}/{1}/partition.metadata",
                    logs_.path(), name.to_string(), topic_id.to_string()));
  }
  if (known != on_disk_.end() && known->second.topic_id != topic_id) {
    CO_TRY(co_await let_go(home, name, topic_id));
  }
  if (!on_disk_.contains(name)) {
    // With the last of it gone the broker could not even start again, and no replica of the topic's either.
    auto create = [&, logs = on_disk_.size()]() -> base::Result<> {
      if (has_room_(logs)) return logs_.create_log(name, topic_id);
      return base::fail(base::Errc::kLimitExceeded, "not enough free disk space to create another log");
    };
    CO_TRY(co_await aio::run_blocking(home, std::move(create)));
    // Also when it cannot be opened now.
    on_disk_[name] = {.topic_id = topic_id};
  }
  producer_budget_->set_log_count(on_disk_.size());
  co_return options;
}

// In pieces, so that many topics hold up neither this reactor nor those of the partitions.
aio::Task<> ReplicaManager::configure(aio::Reactor& home, std::vector<LocalChanges::Configured> configured,
                                      bool is_present) {
  constexpr std::size_t kTopicsPerTurn = 256;
  for (std::span<const LocalChanges::Configured> left = configured; !left.empty();) {
    const auto piece = left.first(std::min(left.size(), kTopicsPerTurn));
    left = left.subspan(piece.size());
    std::vector<std::vector<std::pair<PartitionKey, const TopicSettings*>>> by_shard(shards_.size());
    for (const auto& [topic, settings] : piece) {
      auto at = hosted_.lower_bound({topic, kafka::PartitionId(0)});
      for (; at != hosted_.end() && at->first.topic_id == topic; ++at) {
        by_shard[owner(at->first)].emplace_back(at->first, &settings);
      }
    }
    for (std::size_t i = 0; i < shards_.size(); ++i) {
      if (by_shard[i].empty()) continue;
      auto update = [&set = shards_[i]->set, &partitions = by_shard[i], is_present] {
        for (const auto& [key, settings] : partitions) {
          Partition* partition = set.find(key);
          if (partition == nullptr) continue;
          partition->log().set_config(settings->log);
          partition->set_config(settings->partition);
          if (is_present && !settings->log.is_tiered) partition->forget_remote_offsets();
        }
        return true;
      };
      co_await aio::run_on(home, *shards_[i]->reactor, std::move(update));
    }
  }
}

}  // namespace penstock::replication
