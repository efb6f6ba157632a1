// What the reconcilers ask of a broker's admin port (its /v1; docs/reference/admin-api.md). The real one is
// HttpBrokerAdmin; tests have a fake.
//
// Threads: one reactor.
// ERRORS of every call: kUnavailable and kTimedOut when nothing answered; kConflict when the broker is not
// the active controller that was asked for; kPermissionDenied; kNotFound when it has no such route; kCorrupt.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/aio/task.h"
#include "base/error.h"

namespace penstock::reconcile {

// A broker's admin port, and what it asks for.
struct AdminPort {
  std::string host;
  std::string token;
  std::string keys_of{};  // "NAMESPACE/NAME" of the cluster, if its node has keys; else empty.
};

// Of what a node mounts, what it has read.
struct TlsInUse {
  std::string phase;
  std::string digest;
};

struct ClusterView {
  struct Broker {
    std::int32_t id = -1;
    std::int64_t epoch = -1;
    bool is_fenced = false;
    bool is_shutting_down = false;
    std::string rack{};
    bool is_resting = false;  // As the active controller tells.
    std::string demoted{};    // This is the cause of its demotion, such as "DiskHung", or empty.
  };
  struct Failover {
    std::int64_t ms = 0;
    std::int32_t broker = -1;
    std::int64_t at_wall_ms = 0;
  };

  std::int32_t controller = -1;  // -1: this broker knows none.
  bool is_active_controller = false;
  std::string cluster_id{};  // Of this broker's volume; empty when it does not say.
  std::vector<Broker> brokers;
  std::vector<std::int32_t> voters;  // Of the metadata quorum.
  // It knows of no voter, as its metadata log is empty; or what it has came from others, and the volume with
  // its vote is gone.
  bool is_blank = false;
  std::int64_t under_replicated = 0;
  std::int64_t under_min_isr = 0;
  std::int64_t offline = 0;
  std::optional<Failover> last_failover;

  // Null when it is not registered.
  const Broker* find(std::int32_t id) const;
  // Registered, and neither fenced nor about to stop.
  bool is_serving(std::int32_t id) const;
};

// What a broker tells of its disk, and of what that has lost of its logs.
struct DiskState {
  struct Stretch {
    std::string partition;  // "orders-3"
    std::int64_t first = -1;
    std::int64_t last = -1;
    std::string reason;  // Why it is not mended.
  };
  bool is_full = false;                 // It takes no records until there is room.
  std::int64_t refused_partitions = 0;  // That it leads meanwhile.
  std::int64_t mended_segments = 0;     // Since it started.
  std::int64_t damaged_segments = 0;
  std::vector<Stretch> stretches;  // Of those that are damaged, the first few.
  // These are the fastest-growing few of the topics whose writes it rejects.
  std::set<std::string> refused_topics{};
};

// Whom a quota has held back of late.
struct Throttled {
  std::string quota;  // "producer_byte_rate"
  std::string user;
  std::string client;

  friend auto operator<=>(const Throttled&, const Throttled&) = default;
};

struct BrokerProcess {
  std::int32_t id = -1;
  std::int64_t epoch = -1;  // -1: not registered yet.
  DiskState disk{};
  std::set<Throttled> throttled{};  // The first few.
  // This counts the followers that have fetched from it since it started. It is -1 if unknown.
  std::int64_t followers_served = -1;
};

struct StopAnswer {
  bool is_granted = false;
  std::string reason;  // Why not, for people.
};

struct AdminResponse {
  int status = 0;
  std::string body;
};

class BrokerAdmin {
 public:
  virtual ~BrokerAdmin() = default;
  virtual aio::Task<base::Result<ClusterView>> describe_cluster(AdminPort port) = 0;
  virtual aio::Task<base::Result<BrokerProcess>> describe_broker(AdminPort port) = 0;
  // At its monitor port, which answers whatever its keys are.
  virtual aio::Task<base::Result<TlsInUse>> describe_tls(std::string host) = 0;
  // Returns whether a TCP connection succeeds within a second.
  virtual aio::Task<bool> accepts_connections(std::string host, int port) = 0;
  // Where it runs, from now on and after its restarts; empty for nowhere special. kConflict: its config says
  // it.
  virtual aio::Task<base::Result<>> set_rack(AdminPort port, std::string rack) = 0;
  // Calls a route for object storage or backups, and returns the response whatever its HTTP status is.
  // operator/backup/backup_api.h interprets it.
  virtual aio::Task<base::Result<AdminResponse>> call_backup_route(AdminPort port, std::string method,
                                                                   std::string target, std::string body) = 0;
  // The rest at the active controller.
  virtual aio::Task<base::Result<StopAnswer>> reserve_stop(AdminPort port, std::int32_t broker,
                                                           std::string holder) = 0;
  virtual aio::Task<base::Result<>> release_stop(AdminPort port, std::int32_t broker) = 0;
  // Its leaderships go to others for a few minutes, or back at once.
  virtual aio::Task<base::Result<StopAnswer>> rest_leaders(AdminPort port, std::int32_t broker) = 0;
  virtual aio::Task<base::Result<>> wake_leaders(AdminPort port, std::int32_t broker) = 0;
  // Whether the broker was fenced for it.
  virtual aio::Task<base::Result<bool>> report_dead(AdminPort port, BrokerProcess process) = 0;
};

}  // namespace penstock::reconcile
