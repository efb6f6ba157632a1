// Reads what other controllers report about the objects of a listener: routes, LoadBalancer Services and
// cert-manager Certificates. That the API server accepted such an object does not mean that it works.
//
// Threads: pure functions. Bounds: a message quotes at most 500 bytes from another controller.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "operator/kube/object/object.h"

namespace penstock::resources {

struct ListenerProblem {
  const char* reason = "";  // This becomes the reason of a condition.
  std::string message;
  // A controller has reported a failure. Otherwise it has not finished, or has not started.
  bool is_failure = false;
  // The object does not provide what its spec asks for. This is false for a failed renewal.
  bool is_unready = true;
};

// Each returns nothing if the object is healthy.
std::optional<ListenerProblem> check_route(const kube::Json& route);
std::optional<ListenerProblem> check_openshift_route(const kube::Json& route);
std::optional<ListenerProblem> check_load_balancer(const kube::Json& service);
std::optional<ListenerProblem> check_certificate(const kube::Json& certificate, std::int64_t wall_ms);

}  // namespace penstock::resources
