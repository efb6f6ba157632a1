// The admin ports of the brokers in memory, over the pods that there are: a broker serves when its pod is
// ready.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "operator/admin/broker_admin.h"
#include "tests/support/fake_kube.h"
#include "tests/unit/operator/world/fake_backups.h"
#include "tests/unit/operator/world/fake_topic_admin.h"

namespace penstock::reconcile {

class FakeBrokerAdmin final : public BrokerAdmin {
 public:
  explicit FakeBrokerAdmin(testing::FakeKube& kube) : backups(kube), kube_(kube) {}

  aio::Task<base::Result<ClusterView>> describe_cluster(AdminPort port) override;
  aio::Task<base::Result<BrokerProcess>> describe_broker(AdminPort port) override {
    CO_TRY(check_answers(port));
    co_return BrokerProcess{id_of(port), epochs[id_of(port)], disks[id_of(port)], throttled,
                            never_fetched.contains(id_of(port)) ? 0 : 1};
  }
  aio::Task<base::Result<TlsInUse>> describe_tls(std::string host) override {
    const AdminPort port{std::move(host), "none is asked for"};
    CO_TRY(check_answers(port));
    co_return tls[id_of(port)];
  }
  aio::Task<bool> accepts_connections(std::string, int) override { co_return !enforces_network_policies; }
  aio::Task<base::Result<StopAnswer>> reserve_stop(AdminPort port, std::int32_t broker,
                                                   std::string) override {
    CO_TRY(check_controller(port));
    if (!refusal.empty()) co_return StopAnswer{false, refusal};
    for (const std::int32_t id : registered()) {
      if (id != broker && !is_serving(id))
        co_return StopAnswer{false, "broker " + std::to_string(id) + " is fenced"};
    }
    reserved.push_back(broker);
    co_return StopAnswer{true, ""};
  }
  aio::Task<base::Result<>> release_stop(AdminPort port, std::int32_t broker) override {
    CO_TRY(check_controller(port));
    released.push_back(broker);
    co_return base::Result<>();
  }
  aio::Task<base::Result<>> set_rack(AdminPort port, std::string rack) override {
    CO_TRY(check_answers(port));
    racks[id_of(port)] = std::move(rack);
    ++racks_told;
    co_return base::Result<>();
  }
  aio::Task<base::Result<StopAnswer>> rest_leaders(AdminPort port, std::int32_t broker) override {
    CO_TRY(check_controller(port));
    const bool is_granted = resting.contains(broker) || 2 * (resting.size() + 1) <= registered().size();
    if (is_granted) resting.insert(broker);
    co_return StopAnswer{is_granted, is_granted ? "" : "too many would rest"};
  }
  aio::Task<base::Result<>> wake_leaders(AdminPort port, std::int32_t broker) override {
    CO_TRY(check_controller(port));
    resting.erase(broker);
    co_return base::Result<>();
  }
  aio::Task<base::Result<bool>> report_dead(AdminPort port, BrokerProcess process) override {
    CO_TRY(check_controller(port));
    dead.push_back({process.id, process.epoch});
    co_return true;
  }
  aio::Task<base::Result<AdminResponse>> call_backup_route(AdminPort port, std::string method,
                                                           std::string target, std::string body) override {
    CO_TRY(check_answers(port));
    co_return backups.serve(port.host, method, target, body);
  }

  bool is_ready(std::int32_t id) const {
    for (const Json& pod : kube_.view(kube::kPodKind)) {
      if (node_id_of(pod) == id) return pod["status"]["conditions"][0]["status"] == "True";
    }
    return false;
  }

  bool is_serving(std::int32_t id) const {
    return !fenced.contains(id) && (is_ready(id) || serving.contains(id));
  }

  FakeBackups backups;
  ClusterView changed;  // Counts and failover as they are to be told.
  std::int32_t controller = 0;
  std::set<std::int32_t> fenced;
  std::set<std::int32_t> never_registered;
  std::set<std::int32_t> never_fetched;  // No follower has fetched from these brokers.
  std::map<std::int32_t, std::string> demoted;
  bool rejects_token = false;
  bool enforces_network_policies = true;
  std::set<std::int32_t> serving;  // Though their pods are not ready yet.
  std::set<std::int32_t> gone;     // Pods that were, as long as they are registered.
  std::set<std::int32_t> blank;    // Began on an empty volume, and have found no quorum.
  std::map<std::int32_t, std::int64_t> epochs;
  std::map<std::int32_t, DiskState> disks;
  std::map<std::int32_t, std::string> racks;
  std::map<std::int32_t, TlsInUse> tls;
  std::set<Throttled> throttled;
  int racks_told = 0;
  std::set<std::int32_t> resting;
  std::string refusal;  // Why no stop is granted.
  bool is_silent = false;
  std::map<std::int32_t, std::string> strangers;  // Nodes with a volume of another cluster, and its id.
  std::vector<std::int32_t> reserved;
  std::vector<std::int32_t> released;
  std::vector<std::pair<std::int32_t, std::int64_t>> dead;

 private:
  using Json = nlohmann::json;

  // World gives node N the address 10.0.0.(7 + N).
  static std::int32_t id_of(const AdminPort& port) {
    return std::atoi(port.host.c_str() + port.host.rfind('.') + 1) - 7;
  }
  std::set<std::int32_t> registered() const {
    std::set<std::int32_t> ids = gone;
    for (const Json& pod : kube_.view(kube::kPodKind)) {
      if (is_broker(pod) && !never_registered.contains(*node_id_of(pod))) ids.insert(*node_id_of(pod));
    }
    return ids;
  }
  base::Result<> check_answers(const AdminPort& port) const {
    const std::int32_t id = id_of(port);
    if (kube_.is_dead() || is_silent || !(is_ready(id) || serving.contains(id)))
      return base::fail(base::Errc::kUnavailable, "no answer");
    if (rejects_token) return base::fail(base::Errc::kPermissionDenied, "HTTP 401");
    EXPECT_FALSE(port.token.empty());
    return {};
  }
  base::Result<> check_controller(const AdminPort& port) const {
    TRY(check_answers(port));
    if (id_of(port) != controller) return base::fail(base::Errc::kConflict, "not the active controller");
    return {};
  }

  testing::FakeKube& kube_;
};

}  // namespace penstock::reconcile
