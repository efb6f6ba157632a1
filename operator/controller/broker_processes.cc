#include "operator/controller/broker_processes.h"

#include <nlohmann/json.hpp>

#include "operator/controller/live_objects.h"
#include "operator/kube/object/object.h"

namespace penstock::reconcile {

std::string BrokerProcesses::run_of(const resources::Json& pod) {
  const resources::Json& container = broker_status(pod);
  if (!kube::object_at(container, "/state").contains("running")) return {};
  return kube::uid_of(pod) + "/" + kube::text_at(container, "/containerID") + "/" +
         std::to_string(kube::number_at(container, "/restartCount", 0));
}

}  // namespace penstock::reconcile
