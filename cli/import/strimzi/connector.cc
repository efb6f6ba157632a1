// Translates a KafkaConnector.
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {

Json translate_connector(const Json& connect, Source& connector) {
  const Field old = connector.spec();
  Json result = new_resource(connector, "KafkaConnector", connector.name(), kube::namespace_of(connect));
  Json& spec = result["spec"];
  spec["connectRef"]["name"] = kube::name_of(connect);
  spec["class"] = old["class"].required().text().value_or("");
  if (const auto tasks = old["tasksMax"].integer()) spec["tasksMax"] = *tasks;
  for (const auto& [name, value] : old["config"].members()) {
    if (name == "name" || name == "connector.class" || name == "tasks.max") {
      value.drop(Severity::kNote, "Strimzi takes this config from the resource's own fields too.", kNoAction);
      continue;
    }
    if (name.ends_with("bootstrap.servers")) {
      value.report(Severity::kWarning,
                   "This address is unchanged, so it may still be that of the old cluster.",
                   "Set it to the new cluster, and update the TLS and SASL configs beside it.");
    }
    spec["config"][name] = value.take();
  }
  check_provider_variables(old["config"], connect["spec"]);
  if (const auto version = old["version"].text()) spec["config"]["connector.plugin.version"] = *version;
  const bool is_paused = old["pause"].flag().value_or(false);
  const auto state =
      old["state"].choice({{"running", "Running"}, {"paused", "Paused"}, {"stopped", "Stopped"}});
  if (state || is_paused) spec["state"] = state.value_or("Paused");
  // Strimzi restarts nothing unless the resource asks for it.
  const Field restart = old["autoRestart"];
  spec["autoRestart"]["enabled"] = restart["enabled"].flag().value_or(static_cast<bool>(restart));
  if (const auto restarts = restart["maxRestarts"].integer()) spec["autoRestart"]["maxRestarts"] = *restarts;
  return result;
}

}  // namespace penstock::importer::strimzi
