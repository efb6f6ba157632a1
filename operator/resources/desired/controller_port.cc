#include "operator/resources/desired/controller_port.h"

#include <algorithm>

#include <fmt/format.h>

#include "operator/resources/desired/desired.h"

namespace penstock::resources {
namespace {

constexpr int kAlternativeControllerPort = 9090;

const Listener* listener_on_port(const Security& security, int port) {
  const auto found = std::ranges::find(security.listeners, port, &Listener::port);
  return found == security.listeners.end() ? nullptr : &*found;
}

}  // namespace

int choose_controller_port(const Security& security) {
  if (listener_on_port(security, kControllerPort) == nullptr) return kControllerPort;
  int port = kAlternativeControllerPort;
  while (listener_on_port(security, port) != nullptr) --port;
  return port;
}

std::string find_controller_port_conflict(const Security& security, int controller_port) {
  const Listener* listener = listener_on_port(security, controller_port);
  if (listener == nullptr) return {};
  return fmt::format(
      "spec.listeners.{}.port: the controllers of this cluster use port {}, which cannot change because "
      "their "
      "addresses are stored in the metadata log. Choose another port for the listener, or create a new "
      "KafkaCluster, on new PVCs, that has this listener from the start.",
      listener->name, controller_port);
}

}  // namespace penstock::resources
