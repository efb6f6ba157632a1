// A part of a node that owns its configs, its objects, its admin routes and its metrics.
//
// Lifetime: Node calls load(), validate() and open() before anything runs. It then calls the subsystem's own
// functions to start and stop it. A subsystem that needs the broker role is not opened without that role, but
// its routes and metrics are still served.
// Threads: Everything after open() runs on the control reactor.
#pragma once

#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/metrics.h"
#include "base/net/http_routes.h"
#include "broker/server/subsystems/node_context.h"

namespace penstock::server {

struct AdminRoutes {
  net::HttpRoutes open;  // These need no token, and the monitor port serves them too.
  net::HttpRoutes api;   // These are the routes below /v1.
};

class Subsystem {
 public:
  enum class Role : std::uint8_t { kAny, kBroker };

  // The configs may be members of the derived class.
  Subsystem(NodeContext& context, Role role, std::vector<base::ConfigSection*> configs = {})
      : node_(context), role_(role), configs_(std::move(configs)) {
    context.subsystems.push_back(this);
  }
  virtual ~Subsystem() = default;
  Subsystem(const Subsystem&) = delete;
  Subsystem& operator=(const Subsystem&) = delete;

  bool is_used() const { return role_ == Role::kAny || node_.is_broker; }
  const std::vector<base::ConfigSection*>& configs() const { return configs_; }

  virtual base::Result<> load() {
    for (base::ConfigSection* config : configs_) TRY(config->load(node_.properties));
    return {};
  }
  // Checks the configs against each other, once all are loaded.
  virtual base::Result<> validate() { return {}; }
  virtual base::Result<> open() = 0;

  virtual void add_routes(AdminRoutes& /*routes*/) {}
  // Adds fields to the response of GET /v1/broker.
  virtual void describe(nlohmann::ordered_json& /*broker*/) const {}
  virtual void write_metrics(base::Exposition& /*out*/) const {}

  // Sizes its budgets for node().memory. It is called after open(), and whenever the memory limit changes.
  virtual void fit_to_memory() {}
  // With the broker role, this receives the broker configs in effect whenever a dynamic one has changed.
  virtual void reconfigure(const base::Properties& /*in_effect*/) {}
  // With the broker role, these receive each image before and after the replicas and coordinators follow it.
  virtual void before_image(const metadata::MetadataImage& /*image*/) {}
  virtual void after_image(const metadata::MetadataImage& /*image*/) {}

 protected:
  NodeContext& node() const { return node_; }

 private:
  NodeContext& node_;
  const Role role_;
  const std::vector<base::ConfigSection*> configs_;
};

}  // namespace penstock::server
