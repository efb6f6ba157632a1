#include <fmt/format.h>

#include "cli/client/blocking_admin.h"
#include "cli/client/tool_rules.h"
#include "cli/configs/config_admin.h"
#include "cli/configs/config_request.h"
#include "cli/framework/command.h"
#include "cli/framework/verbs.h"
#include "kafka/messages/describe_cluster_response.h"

namespace penstock::cli {

namespace {

// A controller tells of its own configs alone, and sets its own loggers. All else is the active one's.
base::Result<> configs_at_controller(BlockingAdmin& active, const ConfigRequest& request) {
  const std::string_view type = request.entity->type;
  const bool is_its_own = type == "broker-loggers" || (type == "brokers" && !request.alters);
  if (!is_its_own || request.name->empty()) return active.wait(execute(*active, request));
  TRY_ASSIGN(BlockingAdmin one, active.at(std::stoi(*request.name)));
  return one.wait(execute(*one, request));
}

base::Result<> configs_at_controllers(BlockingAdmin& active, ConfigRequest request) {
  request.is_at_controller = true;
  if (request.name) return configs_at_controller(active, request);
  if (request.entity->type != "brokers") {
    return base::fail(base::Errc::kUnsupported,
                      fmt::format("Cannot list {} with --bootstrap-controller. Use --bootstrap-server.",
                                  request.entity->type));
  }
  TRY_ASSIGN(const auto cluster, active.nodes());
  for (const auto& node : cluster.brokers) {
    request.name = std::to_string(node.broker_id);
    TRY(configs_at_controller(active, request));
  }
  request.name = "";
  return configs_at_controller(active, request);
}

base::Result<int> run_configs(const Options& options) {
  TRY_ASSIGN(const ConfigRequest request, read_config_request(options));
  TRY_ASSIGN(AdminOptions client, admin_options_of(options));
  auto opened = BlockingAdmin::open(options, std::move(client));
  if (!opened) return exit_status(base::fail(opened.error()));
  BlockingAdmin& admin = *opened;
  return exit_status(admin.is_at_controllers() ? configs_at_controllers(admin, request)
                                               : admin.wait(execute(*admin, request)));
}

}  // namespace

extern const Command configs_command;
const Command configs_command = {
    .name = "configs",
    .tool_name = "kafka-configs",
    .summary = "Show and change the configs of topics, brokers, groups and users.",
    .synopsis =
        "--describe | --alter --add-config K=V | --alter --delete-config K  --topic TOPIC | --broker ID | "
        "--group GROUP | --user USER  [options]",
    .details =
        "examples:\n"
        "  kafka-configs.sh --describe --topic orders --all\n"
        "  kafka-configs.sh --alter --topic orders --add-config retention.ms=3600000\n"
        "  kafka-configs.sh --alter --user shop --add-config 'SCRAM-SHA-512=[password=...]'\n"
        "  kafka-configs.sh --alter --broker-defaults --delete-config log.cleaner.threads",
    .options = config_options(),
    .run = run_configs,
    .verbs = config_verbs(),
};

}  // namespace penstock::cli
