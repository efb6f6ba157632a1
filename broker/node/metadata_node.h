// This node's part in the cluster's metadata: its raft member, the controller while it leads, and the images
// that everybody reads.
//
// open() reads the disk and refuses what this program does not have; start() takes part; stop() ends it and
// answers every waiting request with NOT_CONTROLLER.
//
// Lifetime: outlives every request and subscription made through it.
// Threads: lives on the control reactor; requests come from any reactor (see ControllerApi), open() may run
// before the reactor does.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "base/disk.h"
#include "base/random.h"
#include "broker/controller/controller.h"
#include "broker/metadata/config.h"
#include "broker/metadata/config_view.h"
#include "broker/metadata/controller_api.h"
#include "broker/metadata/image_source.h"
#include "broker/node/broker_watch.h"
#include "broker/node/controller_registrar.h"
#include "broker/node/controller_router.h"
#include "broker/node/health_service.h"
#include "broker/node/snapshot_schedule.h"
#include "broker/raft/quorum_channel.h"
#include "broker/raft/quorum_service.h"
#include "broker/raft/raft_node.h"

namespace penstock::metadata {

struct MetadataNodeOptions {
  aio::Reactor* reactor = nullptr;
  aio::Reactor* raft_reactor = nullptr;  // The same, perhaps with other threads for what blocks; null: it is.
  base::Disk* disk = nullptr;
  base::Random* random = nullptr;
  const MetadataConfig* config = nullptr;
  const BrokerConfigView* configs = nullptr;
  kafka::NodeId node{};
  base::Uuid broker_incarnation_id{};  // Of the broker in this process; none without that role.
  std::string log_directory;  // The data directory that holds __cluster_metadata-0 and bootstrap.checkpoint.
  std::string cluster_id;
  base::Uuid directory_id{};  // Of log_directory.
  bool is_broker = true;
  bool is_controller = true;                     // Has the controller role; else it only follows.
  std::vector<Endpoint> controller_listeners{};  // As advertised; none without the controller role.
  aio::Transport* transport = nullptr;           // To the other nodes; null: there are none.
  // Without TLS and login: to see whether a broker listens. Null: `transport`.
  aio::Transport* watch_transport = nullptr;
  std::string inter_broker_listener{};       // Empty: each broker's first.
  std::vector<kafka::Endpoint> bootstrap{};  // controller.quorum.bootstrap.servers
  bool is_topic_deletion_enabled = true;     // delete.topic.enable
  raft::Identify identify{};                 // Tells a copy of log_directory from its original.
  bool has_partition_logs = false;           // See raft::RaftNodeOptions.
};

// How long the leaderships of a broker that was lost were without a leader.
struct LastFailover {
  kafka::NodeId broker{};
  std::int64_t ms = 0;
  std::int64_t at_wall_ms = 0;
};

class MetadataNode final : public ControllerApi, private raft::RaftListener {
 public:
  // ERRORS: kUnsupported (features, no known voters), kCorrupt, kIo; kInvalidArgument (configs).
  static base::Result<std::unique_ptr<MetadataNode>> open(MetadataNodeOptions options);
  ~MetadataNode() override;

  void start();
  aio::Task<> stop();

  ImageSource& images() { return images_; }
  // The active controller, wherever it is.
  ControllerApi& controller() { return *router_; }
  // This node as a controller: NOT_CONTROLLER unless it is the active one.
  ControllerApi& local_controller() { return *this; }
  raft::QuorumService& quorum() { return *quorum_; }
  // Returns null unless fast failover is enabled.
  health::ReportSink* health() { return health_.get(); }
  bool has_failed() const { return is_failed_; }  // Any thread.
  // Whether the images have all that was committed before this process began. Any thread.
  bool has_caught_up() const { return has_caught_up_; }
  // So many of the voters refuse connections that the others are no majority: nothing is decided by now.
  bool is_quorum_gone() const;
  // What keeps this node from finding an active controller, for people.
  std::string why_no_controller() const;
  aio::Reactor& reactor() { return *options_.reactor; }
  // For DescribeQuorum and metrics. Threads: the control reactor.
  const raft::RaftNode& raft() const { return *raft_; }
  bool is_active_controller() const { return controller_.is_active(); }
  // Since this node became the active controller.
  const std::optional<LastFailover>& last_failover() const { return last_failover_; }

  // What the admin port asks of the active controller; nullopt when this node is not. Of a controller that
  // was followed by another and does not know it yet, a grant is worth nothing: see stop_reservation.h.
  // Threads: the control reactor.
  std::optional<StopReservation::Answer> reserve_stop(kafka::NodeId broker, std::string holder);
  std::optional<bool> release_stop(kafka::NodeId broker);
  // Why not, for people; empty when its leaderships go to others from now on.
  std::optional<std::string> rest_leaders(kafka::NodeId broker);
  std::optional<bool> wake_leaders(kafka::NodeId broker);
  bool is_resting(kafka::NodeId broker) const {
    return is_active_controller() && controller_.is_resting(broker);
  }
  // Answers when the broker's fencing is committed.
  aio::Task<std::optional<DeadBroker>> fence_dead(kafka::NodeId broker, kafka::BrokerEpoch epoch);

 private:
  // Decided and appended, not yet committed.
  struct Pending {
    kafka::Offset last_offset{};
    ImageUpdate update;
    std::int64_t timestamp_ms = 0;
    std::int64_t bytes = 0;  // Of its records.
    std::vector<aio::Completion<bool>> waiters{};
  };

  explicit MetadataNode(MetadataNodeOptions options);
  base::Result<> load();
  base::Result<> open_raft();
  base::Result<> load_bootstrap();
  aio::Task<> load_snapshots();
  aio::Task<bool> load_snapshot(raft::OffsetAndEpoch id);
  // Replays what is committed and publishes it: a piece at once, the rest with others in between.
  void follow_log(kafka::Offset high_watermark);
  // `bytes` is what the log has from next_to_replay_ on. True when nothing is left.
  bool follow_piece(kafka::Offset high_watermark, const base::Result<base::Bytes>& bytes);
  aio::Task<> follow_on();
  base::Result<> replay_piece(kafka::Offset high_watermark, base::ByteSpan bytes);
  void activate(kafka::LeaderEpoch epoch);
  void activate_if_due();

  void on_high_watermark(kafka::Offset high_watermark) override;
  void on_active(kafka::LeaderEpoch epoch) override;
  void on_resigned(kafka::LeaderEpoch epoch) override;
  void on_leader_changed(kafka::NodeId leader, kafka::LeaderEpoch epoch) override;
  void on_snapshot(const raft::OffsetAndEpoch& id) override;
  void on_failed(const base::Error& error) override;

  aio::Task<> answer(aio::Reactor& home, AnyCall call) override;
  template <typename Request>
  aio::Task<> serve(aio::Reactor& home, Call<Request>& call);
  template <typename Request>
  aio::Task<typename Request::Response> run(Request request);
  // True once the records are committed; false when the leadership was lost first.
  aio::Task<bool> commit(Records records);
  // Appends them; what it returns is set as commit() says. ERRORS: kInvalidArgument: a record cannot be
  // written, and nothing was changed.
  base::Result<aio::Completion<bool>> begin_commit(Records records);
  // nullopt: not within that time.
  aio::Task<std::optional<bool>> wait_within(aio::Completion<bool> done, base::Duration time);
  aio::Task<> write_activation(kafka::LeaderEpoch epoch);
  aio::Task<> do_due_work();
  // False when the leadership was lost before it was committed.
  aio::Task<bool> carry_out(DueWork work);
  bool can_decide() const;
  std::unique_ptr<BrokerWatch> make_watch();
  std::unique_ptr<HealthService> make_health_service();
  void on_sign(kafka::NodeId broker, kafka::BrokerEpoch epoch, BrokerWatch::Sign sign);
  void publish(ImageUpdate update);
  QuorumStanding quorum_standing() const;
  kafka::ControllerRegistrationRequest own_registration() const;
  At at() const { return {options_.reactor->now(), raft_->end_offset()}; }
  void write_snapshot_if_due();
  aio::Task<> write_snapshot(ImagePtr image, std::int64_t last_timestamp_ms, bool is_purge);
  void drop_pending();
  void arm_timer();
  void fail(const base::Error& error);

  const MetadataNodeOptions options_;
  const base::Uuid incarnation_id_;
  std::unique_ptr<raft::QuorumChannel> channel_;
  std::unique_ptr<raft::RaftNode> raft_;
  std::unique_ptr<raft::QuorumService> quorum_;
  std::unique_ptr<ControllerRouter> router_;
  std::unique_ptr<ControllerRegistrar> registrar_;  // Null without the controller role.
  std::unique_ptr<BrokerWatch> watch_;              // The same; null too when it is switched off.
  std::unique_ptr<HealthService> health_;
  Records bootstrap_;
  ImageBuilder committed_;  // Follows the log while another node leads.
  kafka::Offset next_to_replay_{0};
  std::int64_t last_timestamp_ms_ = 0;  // Of the newest batch that is published.
  SnapshotSchedule snapshot_schedule_;
  bool is_writing_snapshot_ = false;
  bool is_purge_due_ = false;  // The log or a snapshot contains credentials that have been replaced.
  // Set while the state is loaded from this snapshot; the log is not followed meanwhile.
  std::optional<raft::OffsetAndEpoch> loading_{};
  bool is_following_ = false;                       // The rest of the log is being replayed.
  std::optional<kafka::LeaderEpoch> activation_{};  // Waits for both.
  Controller controller_;
  kafka::LeaderEpoch epoch_{0};  // Of our leadership.
  std::deque<Pending> pending_;  // At most kPendingMax.
  ImageSource images_;
  aio::TimerId timer_ = aio::TimerId::kNone;
  bool is_doing_due_work_ = false;
  std::optional<LastFailover> last_failover_;
  std::atomic<bool> is_failed_ = false;
  std::atomic<bool> has_caught_up_ = false;
  aio::Gate gate_;
};

}  // namespace penstock::metadata
