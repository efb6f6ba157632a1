#include <algorithm>

#include <fmt/format.h>

#include "cli/client/admin_command.h"
#include "cli/client/blocking_admin.h"
#include "cli/client/tool_rules.h"
#include "cli/cluster/node_versions.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "kafka/messages/describe_cluster_response.h"
#include "kafka/messages/unregister_broker_request.h"
#include "kafka/messages/unregister_broker_response.h"
#include "kafka/messages/unregister_controller_request.h"
#include "kafka/messages/unregister_controller_response.h"

namespace penstock::cli {

namespace {

using base::Result;

constexpr OptionSpec with_letter(OptionSpec option, char letter) {
  option.letter = letter;
  return option;
}

constexpr OptionSpec kClusterOptions[] = {
    {"id", "ID", "ID of the broker or controller to unregister.", 'i'},
    {"include-fenced-brokers", "", "With list-endpoints, include fenced brokers."},
    with_letter(kBootstrapServerOption, 'b'),
    with_letter(kBootstrapControllerOption, 'C'),
    with_letter(kCommandConfigOption, 'c'),
    {"config", "FILE", ""},
};

Result<BlockingAdmin> connect(const Options& options) { return open_with_former_option(options, "config"); }

Result<> cluster_id(const Options& options) {
  TRY_ASSIGN(BlockingAdmin admin, connect(options));
  TRY_ASSIGN(const auto cluster, admin.nodes());
  print_out("Cluster ID: {}\n", cluster.cluster_id);
  return {};
}

Result<> unregister_broker(const Options& options) {
  TRY_ASSIGN(const auto id, options.number("id", INT32_MIN, INT32_MAX));
  TRY_ASSIGN(BlockingAdmin admin, connect(options));
  TRY(admin.answer(admin->unregister_broker({.broker_id = static_cast<std::int32_t>(*id)})));
  print_out("Broker {} is no longer registered.\n", *id);
  return {};
}

Result<> unregister_controller(const Options& options) {
  TRY_ASSIGN(const auto id, options.number("id", INT32_MIN, INT32_MAX));
  TRY_ASSIGN(BlockingAdmin admin, connect(options));
  const kafka::UnregisterControllerRequest request{.controller_id = static_cast<std::int32_t>(*id)};
  TRY(admin.answer(admin->ask_broker(kafka::kNoNode, request)));
  print_out("Controller {} is no longer registered.\n", *id);
  return {};
}

Result<> list_endpoints(const Options& options) {
  if (options.has("include-fenced-brokers") && options.has("bootstrap-controller")) {
    return base::fail(base::Errc::kInvalidArgument,
                      "The option --include-fenced-brokers is only supported with --bootstrap-server option");
  }
  TRY_ASSIGN(BlockingAdmin admin, connect(options));
  TRY_ASSIGN(const auto cluster, admin.nodes(options.has("include-fenced-brokers")));
  std::size_t host_width = 0;
  std::size_t rack_width = 0;
  for (const auto& node : cluster.brokers) {
    host_width = std::max(host_width, node.host.size());
    rack_width = std::max(rack_width, node.rack.value_or("").size());
  }
  const bool has_state = !admin.is_at_controllers();
  const auto row = [&](std::string_view id, std::string_view host, std::string_view port,
                       std::string_view rack, std::string_view state, std::string_view type) {
    print_out("{:<10} {:<{}} {:<10} {:<{}} {}{:<15}\n", id, host, host_width, port, rack,
              rack_width == 0 ? 10 : rack_width, has_state ? fmt::format("{:<10} ", state) : "", type);
  };
  row("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
  for (const auto& node : cluster.brokers) {
    row(std::to_string(node.broker_id), node.host, std::to_string(node.port), node.rack.value_or("null"),
        node.is_fenced ? "fenced" : "unfenced", has_state ? "broker" : "controller");
  }
  return {};
}

Result<> api_versions(const Options& options) {
  TRY_ASSIGN(BlockingAdmin admin, connect(options));
  return print_node_versions(admin);
}

constexpr Subcommand kClusterSubcommands[] = {
    {"cluster-id", "", "", cluster_id},
    {"unregister", "id", "", unregister_broker},
    {"unregister-controller", "id", "", unregister_controller},
    {"list-endpoints", "", "include-fenced-brokers", list_endpoints},
    {"api-versions", "", "", api_versions},
};

Result<int> run_cluster(const Options& options) {
  return run_subcommand(options, kClusterSubcommands,
                        "bootstrap-server,bootstrap-controller,command-config,config");
}

}  // namespace

extern const Command cluster_command;
const Command cluster_command = {
    .name = "kafka-cluster",
    .tool_name = "kafka-cluster",
    .summary = "Show the cluster ID and endpoints, or unregister a node.",
    .synopsis = "cluster-id | list-endpoints | api-versions | unregister | unregister-controller [options]",
    .details = "",
    .options = kClusterOptions,
    .run = run_cluster,
};

}  // namespace penstock::cli
