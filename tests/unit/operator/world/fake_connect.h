// The REST API of Kafka Connect in memory, over the worker pods that exist. Connectors belong to the label
// penstock.dev/connect of the pod that is called, and outlive the workers as they do in the config topic.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "operator/connect/connect_api.h"
#include "tests/support/fake_kube.h"

namespace penstock::reconcile {

// The class "Missing" is no plugin. The config "invalid" is rejected, "fails" makes the task fail, and
// "unloadable" the connector itself.
class FakeConnect final : public ConnectApi {
 public:
  struct Connector {
    nlohmann::json config;
    std::string state = "RUNNING";
    bool has_failed = false;
    int starts = 0;
  };

  explicit FakeConnect(testing::FakeKube& kube) : kube_(kube) {}

  aio::Task<base::Result<ConnectResponse>> call(std::string host, ConnectRequest request) override;

  std::map<std::string, std::map<std::string, Connector>> clusters;
  std::vector<std::string> writes;                  // Each is "METHOD TARGET".
  std::set<std::string> hanging_pods;               // Their calls time out.
  std::string reported_pod;                         // If it is set, the status names this worker.
  std::map<std::string, std::string> blocked_pods;  // Each value is the connector that hangs.
  std::int64_t write_ms = 0;
  bool is_rebalancing = false;
  bool loses_write_responses = false;

 private:
  ConnectResponse respond(const nlohmann::json& pod, const ConnectRequest& request);

  testing::FakeKube& kube_;
};

}  // namespace penstock::reconcile
