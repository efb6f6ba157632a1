#include "operator/reconcile/security_state.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/kube/object/rfc3339.h"

namespace penstock::reconcile {
namespace {

using kube::Json;

Json row_of(const ServedListener& served) {
  const resources::Listener& listener = served.listener;
  Json row = {{"name", listener.name}, {"bootstrapServers", served.bootstrap}};
  if (!listener.has_tls) return row;
  row["type"] = listener.type_name();
  row["tls"] = true;
  row["authentication"] = listener.authentication;
  if (!served.trusted.empty()) row["caCertificate"] = served.trusted;
  return row;
}

}  // namespace

void add_to_status(const SecurityState& state, Json& status) {
  if (state.reached) status["nodeTLS"] = phase_name(*state.reached);
  if (state.reached == resources::NodeTls::kOff) status.erase("nodeTLS");
  if (state.is_whole) status.erase("certificates");
  for (const auto& [name, ends_ms] : state.ends_ms)
    status["certificates"]["notAfter"][name] = kube::rfc3339(ends_ms);
  if (!state.is_whole) return;
  if (!state.clients_ca.empty()) status["certificates"]["clientsCASecret"] = state.clients_ca;
  status["listeners"] = Json::array();
  for (const ServedListener& served : state.listeners) status["listeners"].push_back(row_of(served));
  const auto is_external = [](const ServedListener& served) { return served.listener.is_external(); };
  status["bootstrapServers"] = std::ranges::min_element(state.listeners, {}, is_external)->bootstrap;
}

}  // namespace penstock::reconcile
