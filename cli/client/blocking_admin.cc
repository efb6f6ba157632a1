#include "cli/client/blocking_admin.h"

#include <algorithm>
#include <future>
#include <thread>

#include <fmt/format.h>

#include "base/aio/asio_reactor.h"
#include "base/clock.h"
#include "base/random.h"
#include "cli/client/client_config.h"
#include "cli/client/detour.h"
#include "cli/client/rdkafka_handle.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/output.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"

namespace penstock::cli {

using base::Result;
using Node = kafka::DescribeClusterResponse::DescribeClusterBroker;

struct BlockingAdmin::Parts {
  const AdminOptions options;
  const bool is_at_controllers;
  base::SystemClock clock{};
  base::SystemRandom random{};
  aio::BlockingPool pool{1};
  aio::AsioReactor reactor{clock, pool};
  DetourSockets sockets{reactor};
  kafka::SecureTransport transport{reactor, sockets, random,
                                   [this](const std::string&) { return options.security; }};
  kafka::AdminClient client{reactor, transport, random, options};
  std::thread thread{[this] { reactor.run(); }};
};

namespace {

aio::Task<> then_tell(aio::Task<> task, std::promise<void> done) {
  co_await std::move(task);
  done.set_value();
}

}  // namespace

BlockingAdmin::BlockingAdmin(AdminOptions client, bool is_at_controllers)
    : parts_(new Parts{std::move(client), is_at_controllers}) {}

BlockingAdmin::BlockingAdmin(BlockingAdmin&&) noexcept = default;

BlockingAdmin::~BlockingAdmin() {
  if (!parts_) return;
  run(parts_->client.stop());
  parts_->reactor.post([this] { parts_->reactor.stop(); });
  parts_->thread.join();
}

void BlockingAdmin::run(aio::Task<> task) {
  std::promise<void> done;
  const std::future<void> ended = done.get_future();
  parts_->reactor.post([&] { aio::start_detached(then_tell(std::move(task), std::move(done))); });
  ended.wait();
}

kafka::AdminClient& BlockingAdmin::operator*() { return parts_->client; }

const AdminOptions& BlockingAdmin::options() const { return parts_->options; }

bool BlockingAdmin::is_at_controllers() const { return parts_->is_at_controllers; }

BlockingAdmin BlockingAdmin::at(kafka::Endpoint node) const {
  AdminOptions client = parts_->options;
  client.bootstrap = {std::move(node)};
  return {std::move(client), is_at_controllers()};
}

Result<BlockingAdmin> BlockingAdmin::at(std::int32_t id) {
  TRY_ASSIGN(const auto cluster, nodes());
  const auto node = std::ranges::find(cluster.brokers, id, &Node::broker_id);
  if (node != cluster.brokers.end()) return at({node->host, static_cast<std::uint16_t>(node->port)});
  return base::fail(
      base::Errc::kNotFound,
      fmt::format("Node {} does not exist. Run 'kafka-cluster.sh list-endpoints' to list the nodes.", id));
}

Result<kafka::DescribeClusterResponse> BlockingAdmin::nodes(bool includes_fenced) {
  kafka::DescribeClusterRequest request;
  request.endpoint_type = is_at_controllers() ? kEndpointsOfControllers : kEndpointsOfBrokers;
  request.include_fenced_brokers = includes_fenced;
  auto cluster = answer(parts_->client.describe_cluster(request));
  if (cluster) std::ranges::sort(cluster->brokers, {}, &Node::broker_id);
  return cluster;
}

Result<BlockingAdmin> BlockingAdmin::open(const Options& options) {
  TRY_ASSIGN(AdminOptions client, admin_options_of(options));
  return open(options, std::move(client));
}

Result<BlockingAdmin> BlockingAdmin::open(const Options& options, AdminOptions client,
                                          kafka::NodeId retiring) {
  TRY(allow_one(options, "bootstrap-server,bootstrap-controller"));
  const auto controllers = options.value("bootstrap-controller");
  if (!controllers) return BlockingAdmin(std::move(client), false);
  TRY_ASSIGN(client.bootstrap, kafka::parse_endpoints(*controllers, 9093));
  BlockingAdmin any(client, true);
  const base::MonoTime deadline = any.parts_->clock.now() + client.call_timeout;
  for (;;) {
    TRY_ASSIGN(const auto cluster, any.nodes());
    const auto active = std::ranges::find(cluster.brokers, cluster.controller_id, &Node::broker_id);
    if (active != cluster.brokers.end() && active->broker_id != retiring.value())
      return any.at({active->host, static_cast<std::uint16_t>(active->port)});
    const std::string why = "no active controller found; check that a majority of the voters are running";
    if (any.parts_->clock.now() >= deadline) return base::fail(base::Errc::kUnavailable, why);
    report_client_error(why);
    std::this_thread::sleep_for(client.backoff_min);
  }
}

Result<BlockingAdmin> open_with_former_option(const Options& options, std::string_view former) {
  TRY(allow_one(options, fmt::format("{},command-config", former)));
  if (!options.has(former)) return BlockingAdmin::open(options);
  print_out(
      "Option --{} has been deprecated and will be removed in a future version. Use --command-config "
      "instead.\n",
      former);
  TRY_ASSIGN(auto properties, properties_of(options, {former, "command-config"}, {}));
  TRY_ASSIGN(AdminOptions client, admin_options_of(options, std::move(properties)));
  return BlockingAdmin::open(options, std::move(client));
}

}  // namespace penstock::cli
