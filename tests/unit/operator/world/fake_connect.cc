#include "tests/unit/operator/world/fake_connect.h"

#include "base/text.h"
#include "operator/resources/connect/kafka_connect.h"

namespace penstock::reconcile {
namespace {

using nlohmann::json;

ConnectResponse connect_error(int status, const std::string& message) {
  return {status, json{{"error_code", status}, {"message", message}}.dump()};
}

void start_connector(FakeConnect::Connector& connector) {
  connector.has_failed = connector.state == "RUNNING" && connector.config.contains("fails");
  connector.starts += connector.state == "RUNNING" ? 1 : 0;
}

ConnectResponse configure_connector(std::map<std::string, FakeConnect::Connector>& connectors,
                                    const json& config, const std::string& initial_state) {
  if (config["connector.class"] == "Missing")
    return connect_error(500,
                         "Failed to find any class that implements Connector and which name matches Missing");
  if (config.contains("invalid")) return connect_error(400, "Connector configuration is invalid");
  FakeConnect::Connector& connector = connectors[config["name"]];
  connector.config = config;
  if (!initial_state.empty()) connector.state = initial_state;
  start_connector(connector);
  return {200, "{}"};
}

json status_of_connector(const FakeConnect::Connector& connector, const std::string& pod) {
  const std::string worker = pod + ".workers.kafka.svc:8083";
  json status = {{"connector", {{"state", connector.state}, {"worker_id", worker}}},
                 {"tasks", json::array()}};
  if (connector.config.contains("unloadable")) status["connector"]["state"] = "FAILED";
  if (status["connector"]["state"] == "FAILED" || connector.state == "STOPPED") return status;
  status["tasks"].push_back(
      {{"id", 0},
       {"state", connector.has_failed ? "FAILED" : connector.state},
       {"worker_id", worker},
       {"trace",
        "ConnectException: Exiting\n\tat Task.poll\nCaused by: SQLException: refused\n\tat Driver"}});
  return status;
}

}  // namespace

aio::Task<base::Result<ConnectResponse>> FakeConnect::call(std::string host, ConnectRequest request) {
  for (const json& pod : kube_.all(kube::kPodKind)) {
    if (kube::text_at(pod, "/status/podIP") != host || kube_.is_dead()) continue;
    if (hanging_pods.contains(kube::name_of(pod))) break;
    if (request.method != "GET" && is_rebalancing) co_return connect_error(409, "A rebalance is expected");
    ConnectResponse response = respond(pod, request);
    if (request.method == "GET") co_return response;
    response.elapsed_ms = write_ms;
    if (response.status < 300) writes.push_back(request.method + " " + request.target);
    if (!loses_write_responses) co_return response;
  }
  co_return base::fail(base::Errc::kTimedOut, "the request timed out");
}

ConnectResponse FakeConnect::respond(const json& pod, const ConnectRequest& request) {
  if (request.target == kConnectHealthPath) {
    const auto blocked = blocked_pods.find(kube::name_of(pod));
    if (blocked == blocked_pods.end()) return connect_error(503, "Worker is still starting up.");
    return connect_error(500, "The worker is currently generating task configs for connector " +
                                  blocked->second + ", which began at noon.");
  }
  auto& connectors = clusters[kube::label_of(pod, resources::kConnectLabel)];
  const std::vector<std::string> path = base::split_words(request.target, "/?");
  if (path.size() == 1 && request.method == "POST") {
    const json body = json::parse(request.body);
    if (connectors.contains(body["name"])) return connect_error(409, "The connector already exists");
    return configure_connector(connectors, body["config"], body["initial_state"]);
  }
  if (path.size() == 1) {
    json names = json::array();
    for (const auto& [name, connector] : connectors) names.push_back(name);
    return {200, names.dump()};
  }
  const std::string verb = path.size() > 2 ? path[2] : "";
  if (verb == "config" && request.method == "PUT")
    return configure_connector(connectors, json::parse(request.body), "");
  const auto found = connectors.find(path[1]);
  if (found == connectors.end()) return connect_error(404, "Connector " + path[1] + " not found");
  Connector& connector = found->second;
  if (verb == "config") return {200, connector.config.dump()};
  if (verb == "status")
    return {200,
            status_of_connector(connector, reported_pod.empty() ? kube::name_of(pod) : reported_pod).dump()};
  if (request.method == "DELETE") {
    connectors.erase(found);
    return {204};
  }
  if (verb != "restart")
    connector.state = verb == "stop" ? "STOPPED" : verb == "pause" ? "PAUSED" : "RUNNING";
  // A task that has failed stays failed until it restarts.
  if (verb == "stop" || (verb == "restart") == connector.has_failed) start_connector(connector);
  return {202};
}

}  // namespace penstock::reconcile
