#include "broker/node/metadata_node.h"

#include <utility>

#include <fmt/format.h>

#include "base/aio/cross_reactor.h"
#include "base/aio/sleep.h"
#include "base/saturating.h"
#include "broker/controller/refusals.h"
#include "broker/metadata/batch_replay.h"
#include "broker/metadata/features.h"
#include "broker/metadata/logger.h"
#include "broker/metadata/static_voters.h"
#include "broker/raft/foreign_quorum_files.h"
#include "broker/raft/log_correction.h"
#include "broker/raft/snapshot.h"

namespace penstock::metadata {
namespace {

// Replayed before others on this reactor run: raft's own messages are among them.
constexpr std::size_t kReadBytes = 256 << 10;
// Of __cluster_metadata, as format writes it.
constexpr std::string_view kFirstSnapshot =
    "/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";

// Kafka's bounds allow 0, with which a timer would fire without pause.
base::Duration timer_interval(std::int64_t ms) { return base::saturating_ms(std::max<std::int64_t>(ms, 10)); }

raft::RaftNodeOptions raft_options(const MetadataNodeOptions& options) {
  raft::RaftNodeOptions raft;
  raft.reactor = options.raft_reactor != nullptr ? options.raft_reactor : options.reactor;
  raft.disk = options.disk;
  raft.random = options.random;
  raft.directory = options.log_directory + "/__cluster_metadata-0";
  raft.core.self = {options.node, options.directory_id};
  raft.core.election_timeout = timer_interval(options.config->quorum_election_timeout_ms());
  raft.core.election_backoff_max = timer_interval(options.config->quorum_election_backoff_max_ms());
  raft.core.fetch_timeout = timer_interval(options.config->quorum_fetch_timeout_ms());
  raft.core.change_timeout = timer_interval(options.config->quorum_request_timeout_ms());
  raft.core.is_joining = options.is_controller && options.config->quorum_auto_join();
  // A broker exits when its registration times out, which would restart a longer wait indefinitely.
  raft.core.lost_disk_timeout = std::min<base::Duration>(
      raft.core.lost_disk_timeout, base::milliseconds(options.config->registration_timeout_ms() / 2));
  raft.has_partition_logs = options.has_partition_logs;
  raft.identify = options.identify;
  raft.segment_bytes = options.config->log_segment_bytes();
  raft.segment_ms = options.config->log_segment_ms();
  raft.retention = {.bytes = options.config->retention_bytes(), .ms = options.config->retention_ms()};
  return raft;
}

bool is_on_disk(const base::Result<base::Bytes>& read) {
  return !read && read.error().code() == base::Errc::kUnavailable;
}

ControllerOptions controller_options(const MetadataNodeOptions& options,
                                     std::function<QuorumStanding()> quorum) {
  ControllerOptions controller;
  controller.self = options.node;
  controller.incarnation_id = options.broker_incarnation_id;
  controller.cluster_id = options.cluster_id;
  controller.session_timeout = base::milliseconds(options.config->session_timeout_ms());
  controller.default_partitions = options.config->num_partitions();
  controller.default_replication_factor =
      static_cast<std::int16_t>(options.config->default_replication_factor());
  controller.is_topic_deletion_enabled = options.is_topic_deletion_enabled;
  if (options.config->auto_leader_rebalance()) {
    controller.leader_balance_interval =
        base::saturating_seconds(options.config->leader_imbalance_check_seconds());
  }
  controller.unclean_election_interval = timer_interval(options.config->unclean_election_interval_ms());
  controller.unclean_recovery_timeout = base::milliseconds(options.config->unclean_recovery_timeout_ms());
  controller.stop_wait_max = base::milliseconds(options.config->stop_wait_max_ms());
  controller.quorum = std::move(quorum);
  controller.configs = options.configs;
  return controller;
}

// Returns whether the cluster has topics at the end of the log, which continues `state` at offset `from`.
base::Result<bool> has_topics(const raft::RaftNode& raft, const MetadataImage& state, kafka::Offset from) {
  ImageBuilder builder(state);
  while (from < raft.end_offset()) {
    TRY_ASSIGN(const base::Bytes bytes, raft.read_waiting(from, kReadBytes));
    kafka::BatchCursor cursor(bytes);
    const kafka::Offset before = from;
    while (true) {
      TRY_ASSIGN(const auto batch, cursor.next());
      if (!batch) break;
      TRY(replay_batch(*batch, builder));
      from = batch->next_offset();
    }
    if (from <= before)
      return base::fail(base::Errc::kCorrupt,
                        fmt::format("the metadata log has no complete record batch at offset {}", before));
  }
  return builder.image().topic_count() > 0;
}

// A node that stopped as a duplicate quorum stays stopped unless it has topics. Earlier releases stopped
// those too.
base::Result<> check_duplicate_marker(const MetadataNodeOptions& options, const raft::RaftNode& raft,
                                      const MetadataImage& state, kafka::Offset from) {
  const std::string directory = raft_options(options).directory;
  if (!raft::is_marked_duplicate(*options.disk, directory)) return {};
  TRY_ASSIGN(const bool is_used, has_topics(raft, state, from));
  if (!is_used) return base::fail(raft::duplicate_quorum_error(directory));
  log.warn(
      "Removing the duplicate-quorum marker from {}, because this cluster has topics. Requests from the "
      "other metadata quorum will be rejected",
      directory);
  return raft::unmark_duplicate_quorum(*options.disk, directory);
}

}  // namespace

MetadataNode::MetadataNode(MetadataNodeOptions options)
    : options_(std::move(options)),
      incarnation_id_(base::Uuid::random(*options_.random)),
      snapshot_schedule_(options_.config->snapshot_record_bytes(),
                         base::saturating_ms(options_.config->snapshot_interval_ms())),
      controller_(controller_options(options_, [this] { return quorum_standing(); }), *options_.random) {}

MetadataNode::~MetadataNode() = default;

base::Result<std::unique_ptr<MetadataNode>> MetadataNode::open(MetadataNodeOptions options) {
  std::unique_ptr<MetadataNode> node(new MetadataNode(std::move(options)));
  TRY(node->load());
  return node;
}

base::Result<> MetadataNode::load() {
  TRY(open_raft());
  TRY(load_bootstrap());
  // The one at offset 0 is no part of the state: no other node is given it. The first controller writes what
  // it has into the log.
  if (const auto snapshot = raft_->snapshot(); snapshot && snapshot->offset > kafka::Offset(0)) {
    raft::QuorumRecords quorum;
    const auto replay = [this](const kafka::RecordBatchView& batch) {
      return replay_batch(batch, committed_);
    };
    TRY(raft::read_snapshot(*options_.disk, raft_->snapshot_path(), quorum, replay));
    next_to_replay_ = snapshot->offset;
    committed_.set_position(snapshot->offset - 1, snapshot->epoch);
  }
  return check_duplicate_marker(options_, *raft_, committed_.image(), next_to_replay_);
}

base::Result<> MetadataNode::open_raft() {
  raft::QuorumChannelOptions channel;
  channel.reactor = options_.reactor;
  channel.transport = options_.transport;
  channel.bootstrap = options_.bootstrap;
  channel.is_death_told = options_.config->fast_failover();
  channel.request_timeout = timer_interval(options_.config->quorum_request_timeout_ms());
  channel.identity.cluster_id = options_.cluster_id;
  const auto& names = options_.config->controller_listener_names();
  channel.identity.listener_name = names.empty() ? "" : names.front();
  for (const Endpoint& at : options_.controller_listeners) {
    channel.identity.endpoints.push_back({at.name, at.host, at.port});
  }
  raft::RaftNodeOptions raft = raft_options(options_);
  raft.core.endpoints = channel.identity.endpoints;
  raft.is_cluster_empty = [this] { return has_caught_up_ && images_.current()->topic_count() == 0; };
  TRY_ASSIGN(raft.static_voters, static_voters(*options_.config));
  channel_ = std::make_unique<raft::QuorumChannel>(std::move(channel));
  if (options_.transport != nullptr) raft.peers = channel_.get();
  TRY_ASSIGN(raft_, raft::RaftNode::open(std::move(raft)));
  channel_->attach(*raft_);
  quorum_ = std::make_unique<raft::QuorumService>(*options_.reactor, *raft_, *channel_);
  if (raft_->voters().empty() && options_.bootstrap.empty())
    return base::fail(no_voters_error(options_.log_directory));
  ControllerRouterOptions router;
  router.reactor = options_.reactor;
  router.transport = options_.transport;
  router.self = options_.node;
  router.local = this;
  router.leader = [this] { return raft_->leader(); };
  router.epoch = [this] { return raft_->epoch(); };
  router.where_is = [this](kafka::NodeId node) -> std::optional<kafka::Endpoint> {
    const auto at = channel_->find(node);
    if (!at) return std::nullopt;
    return kafka::Endpoint{at->host, at->port};
  };
  router.heartbeat_timeout = base::milliseconds(options_.config->session_timeout_ms()) / 2;
  router_ = std::make_unique<ControllerRouter>(std::move(router));
  if (options_.is_controller) {
    registrar_ = std::make_unique<ControllerRegistrar>(*options_.reactor, *router_, own_registration());
    watch_ = make_watch();
  }
  health_ = make_health_service();
  return {};
}

base::Result<> MetadataNode::load_bootstrap() {
  // Since Kafka 4.4 the first snapshot of the log has what the cluster begins with, and there is no other
  // file.
  std::string path = options_.log_directory + "/bootstrap.checkpoint";
  if (!options_.disk->exists(path)) path = options_.log_directory + std::string(kFirstSnapshot);
  if (options_.disk->exists(path)) {
    raft::QuorumRecords quorum;
    ImageBuilder builder;
    const auto collect = [&](Record record) -> base::Result<> {
      TRY(builder.replay(record));
      bootstrap_.push_back(std::move(record));
      return {};
    };
    const auto visit = [&](const kafka::RecordBatchView& batch) { return visit_records(batch, collect); };
    TRY(raft::read_snapshot(*options_.disk, path, quorum, visit));
    TRY(raft::correct_snapshot(*options_.disk, path));
    // Once the log has begun, it says what is finalized.
    if (raft_->end_offset() == kafka::Offset{}) {
      if (auto checked = check_new_features(builder.image()); !checked)
        return base::fail(checked.error().context(path));
    }
  }
  if (bootstrap_.empty()) {
    kafka::FeatureLevelRecord level;
    level.name = kMetadataVersion;
    level.feature_level = kMetadataVersionNew;
    bootstrap_.emplace_back(std::move(level));
  }
  return {};
}

base::Result<> MetadataNode::replay_piece(kafka::Offset high_watermark, base::ByteSpan bytes) {
  kafka::BatchCursor cursor(bytes);
  const kafka::Offset before = next_to_replay_;
  while (next_to_replay_ < high_watermark) {
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) break;
    if (batch->last_offset() < next_to_replay_) continue;
    TRY(replay_batch(*batch, committed_));
    next_to_replay_ = batch->next_offset();
    last_timestamp_ms_ = batch->max_timestamp();
    snapshot_schedule_.note(static_cast<std::int64_t>(batch->size_bytes()));
    committed_.set_position(batch->last_offset(), batch->leader_epoch());
  }
  if (next_to_replay_ > before) return {};
  return base::fail(
      base::Errc::kCorrupt,
      fmt::format("the metadata log has no complete record batch at committed offset {}", before));
}

void MetadataNode::start() {
  snapshot_schedule_.restart(options_.reactor->now());
  raft_->start(*this);
}

aio::Task<> MetadataNode::stop() {
  options_.reactor->cancel(timer_);
  is_failed_ = true;
  controller_.deactivate();
  drop_pending();
  // Another voter takes over at once when this one says that it goes.
  raft_->resign();
  if (registrar_) co_await registrar_->stop();
  if (watch_) co_await watch_->stop();
  co_await router_->stop();
  co_await gate_.close();
  co_await channel_->stop();
  co_await raft_->stop();
}

void MetadataNode::follow_log(kafka::Offset high_watermark) {
  if (is_following_) return;
  base::Result<base::Bytes> bytes;
  if (next_to_replay_ < high_watermark) bytes = raft_->read(next_to_replay_, kReadBytes);
  if (!is_on_disk(bytes) && follow_piece(high_watermark, bytes)) return;
  is_following_ = true;
  aio::spawn(gate_, "follow the metadata log", follow_on());
}

bool MetadataNode::follow_piece(kafka::Offset high_watermark, const base::Result<base::Bytes>& bytes) {
  base::Result<> followed;
  if (!bytes) {
    followed = base::fail(bytes.error());
  } else if (next_to_replay_ < high_watermark) {
    followed = replay_piece(high_watermark, *bytes);
  }
  // What was finalized once may be given up further on.
  const bool is_latest = next_to_replay_ >= high_watermark && raft_->has_all_committed();
  if (followed && is_latest) followed = check_features(committed_.image());
  if (!followed) {
    fail(followed.error());
    return true;
  }
  publish(committed_.publish());
  // A broker serves from its registration on, also where a busy log is always a little ahead of it.
  const BrokerRegistration* own = committed_.image().broker(options_.node);
  if (is_latest || (own && own->incarnation_id == options_.broker_incarnation_id)) has_caught_up_ = true;
  if (registrar_ && !raft_->is_leader()) registrar_->on_image(*images_.current());
  write_snapshot_if_due();
  return next_to_replay_ >= high_watermark;
}

aio::Task<> MetadataNode::follow_on() {
  while (true) {
    co_await aio::yield(*options_.reactor);
    const kafka::Offset from = next_to_replay_;
    auto bytes = raft_->read(from, kReadBytes);
    if (is_on_disk(bytes)) bytes = co_await raft_->read_beside(from, kReadBytes);
    // Where the log begins later by now, on_snapshot() says how it goes on.
    if (is_failed_ || loading_ || from < raft_->start_offset()) break;
    if (from != next_to_replay_ || is_on_disk(bytes)) continue;
    if (follow_piece(raft_->high_watermark(), bytes)) break;
  }
  is_following_ = false;
  activate_if_due();
}

void MetadataNode::on_high_watermark(kafka::Offset high_watermark) {
  if (is_failed_ || loading_) return;
  if (!controller_.is_active()) return follow_log(high_watermark);
  while (!pending_.empty() && pending_.front().last_offset < high_watermark) {
    Pending done = std::move(pending_.front());
    pending_.pop_front();
    next_to_replay_ = done.last_offset + 1;
    last_timestamp_ms_ = done.timestamp_ms;
    snapshot_schedule_.note(done.bytes);
    publish(std::move(done.update));
    for (auto& waiter : done.waiters) waiter.set(true);
  }
  write_snapshot_if_due();
}

void MetadataNode::on_active(kafka::LeaderEpoch epoch) {
  activation_ = epoch;
  activate_if_due();
}

void MetadataNode::activate_if_due() {
  if (is_failed_ || loading_ || is_following_ || !activation_) return;
  activate(*std::exchange(activation_, std::nullopt));
}

void MetadataNode::activate(kafka::LeaderEpoch epoch) {
  epoch_ = epoch;
  has_caught_up_ = true;
  last_failover_.reset();
  controller_.activate(committed_, options_.reactor->now());
  log.info("Becoming the active controller at epoch {}, next write offset {}", epoch, raft_->end_offset());
  aio::spawn(gate_, "controller activation", write_activation(epoch));
  // Who died with the last controller is known already.
  aio::spawn(gate_, "controller upkeep", do_due_work());
}

aio::Task<> MetadataNode::write_activation(kafka::LeaderEpoch epoch) {
  Records records = controller_.activation_records(bootstrap_);
  co_await commit(std::move(records));
  if (!controller_.is_active() || epoch != epoch_) co_return;
  Records registration = controller_.decide(registrar_->registration(), at()).records;
  co_await commit(std::move(registration));
}

kafka::ControllerRegistrationRequest MetadataNode::own_registration() const {
  kafka::ControllerRegistrationRequest request;
  request.controller_id = options_.node.value();
  request.incarnation_id = incarnation_id_;
  for (const auto& endpoint : options_.controller_listeners) {
    kafka::ControllerRegistrationRequest::Listener listener;
    listener.name = endpoint.name;
    listener.host = endpoint.host;
    listener.port = endpoint.port;
    listener.security_protocol = endpoint.security_protocol;
    request.listeners.push_back(std::move(listener));
  }
  for (const auto& range : supported_features()) {
    kafka::ControllerRegistrationRequest::Feature feature;
    feature.name = range.name;
    feature.min_supported_version = range.min_version;
    feature.max_supported_version = range.max_version;
    request.features.push_back(std::move(feature));
  }
  return request;
}

void MetadataNode::on_resigned(kafka::LeaderEpoch epoch) {
  log.info("No longer the active controller: resigned or lost the quorum leadership of epoch {}", epoch);
  activation_.reset();
  if (!controller_.is_active()) return;  // Nothing was decided.
  controller_.deactivate();
  options_.reactor->cancel(timer_);
  // What was decided may be lost: go on from what is committed.
  const ImagePtr committed = images_.current();
  committed_ = ImageBuilder(*committed);
  next_to_replay_ = committed->last_offset() + 1;
  drop_pending();
}

void MetadataNode::on_leader_changed(kafka::NodeId leader, kafka::LeaderEpoch epoch) {
  if (leader == kafka::kNoNode) {
    log.info("The metadata quorum has no known leader in epoch {}", epoch);
  } else {
    log.info("The metadata quorum leader is node {} in epoch {}", leader, epoch);
  }
  router_->on_leader_changed();
}

void MetadataNode::on_failed(const base::Error& error) { fail(error); }

void MetadataNode::fail(const base::Error& error) {
  if (is_failed_.exchange(true)) return;
  log.error("Fatal metadata log error: {}", error.what());
  controller_.deactivate();
  drop_pending();
}

void MetadataNode::drop_pending() {
  auto dropped = std::exchange(pending_, {});
  for (auto& pending : dropped) {
    for (auto& waiter : pending.waiters) waiter.set(false);
  }
}

void MetadataNode::arm_timer() {
  options_.reactor->cancel(timer_);
  timer_ = aio::TimerId::kNone;
  if (!controller_.is_active()) return;
  const base::MonoTime when = controller_.next_deadline();
  if (when == base::MonoTime::max()) return;
  timer_ = options_.reactor->call_at(when, [this] { aio::spawn(gate_, "controller upkeep", do_due_work()); });
}

// A batch is decided only when the previous one is committed. Otherwise the most urgent one, which is the
// first, would be replicated and published only after all others had been decided.
aio::Task<> MetadataNode::do_due_work() {
  if (std::exchange(is_doing_due_work_, true)) co_return;
  bool is_committed = true;
  while (is_committed && controller_.is_active()) {
    DueWork work = controller_.due_work(at());
    if (work.records.empty()) break;
    is_committed = co_await carry_out(std::move(work));
  }
  is_doing_due_work_ = false;
  if (is_committed) arm_timer();
}

}  // namespace penstock::metadata
