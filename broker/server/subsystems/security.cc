#include "broker/server/subsystems/security.h"

#include <utility>

#include "base/json_string.h"
#include "base/net/json_reply.h"
#include "broker/security/node_authorizer.h"

namespace penstock::server {

namespace {

const base::Family throttled(
    base::Family::kGauge, "penstock_throttled_seconds", "quota,user,client",
    "Latest throttle time of each client that exceeded a quota in the last 30 seconds. At "
    "most 100 clients are reported.");

std::shared_ptr<const security::AclTable> acls_of(const metadata::ImagePtr& image) {
  return {image, &image->acls()};
}

}  // namespace

base::Result<> SecuritySubsystem::load() {
  TRY(Subsystem::load());
  const auto acls = [this]() -> std::shared_ptr<const security::AclTable> {
    // An older image may lack a denial, or have a grant that was revoked.
    if (!node().metadata->has_caught_up()) return nullptr;
    return acls_of(node().metadata->images().current());
  };
  TRY_ASSIGN(authorizer_, security::make_authorizer(authorizer_config_, acls));
  if (!node().server.nodes_tls_dir().empty())
    authorizer_ = std::make_unique<security::NodeAuthorizer>(std::move(authorizer_));
  return {};
}

base::Result<> SecuritySubsystem::validate() {
  return doors_.load(node().properties, node().server, node().listeners,
                     node().metadata_config.controller_listener_names());
}

base::Result<> SecuritySubsystem::read_keys() {
  auto find = [this](const std::string& user, kafka::ScramMechanism mechanism) {
    const metadata::ImagePtr image = node().metadata->images().current();
    const kafka::ScramCredential* found = image->find_scram(user, mechanism);
    return found == nullptr ? std::nullopt : std::optional(*found);
  };
  auto acls = [this] { return acls_of(node().metadata->images().current()); };
  return doors_.open(*node().environment, {.find = std::move(find)}, std::move(acls));
}

base::Result<> SecuritySubsystem::open() {
  base::Random& random = node().environment->random();
  quotas_.set_hash_key({.high = random.next(), .low = random.next()});
  node().services.authorizer = authorizer_.get();
  node().services.has_acls = authorizer_config_.has_acls();
  return {};
}

void SecuritySubsystem::add_routes(AdminRoutes& routes) {
  routes.open.add("GET", "/tls", [this](const net::HttpRequest&) {
    const NodeTls* tls = doors_.nodes();
    return net::json_reply(200, {{"phase", tls == nullptr ? "plain" : tls->phase_name()},
                                 {"digest", tls == nullptr ? "" : tls->keys().current().digest}});
  });
}

void SecuritySubsystem::describe(nlohmann::ordered_json& broker) const {
  constexpr std::size_t kClientsMax = 10;
  auto& clients = broker["throttled"] = nlohmann::ordered_json::array();
  for (const auto& [owner, wait] : quotas_.throttled(node().control().now())) {
    if (clients.size() == kClientsMax) break;
    clients.push_back({{"quota", security::quota_name(owner.quota)},
                       {"user", base::escaped_name(owner.user)},
                       {"client", base::escaped_name(owner.id)}});
  }
}

void SecuritySubsystem::write_metrics(base::Exposition& out) const {
  for (const auto& [owner, wait] : quotas_.throttled(node().control().now())) {
    out.add(throttled, std::chrono::duration<double>(wait).count(),
            {security::quota_name(owner.quota), owner.user, owner.id});
  }
  doors_.write_metrics(out);
}

}  // namespace penstock::server
