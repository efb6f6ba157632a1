#include "broker/server/config/pod_options.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <set>
#include <string_view>

#include <fmt/core.h>

#include "base/text.h"
#include "broker/server/config/config.h"

namespace penstock::server {

using base::Errc;
using base::fail;

namespace {

constexpr const char* kControllerListeners = "controller.listener.names";

// Rewrites a list of NAME://host:port; an entry that `change` empties is left out.
base::Result<> change_listeners(base::Properties& properties, const char* key,
                                const std::function<base::Result<>(std::string&)>& change) {
  const auto found = properties.find(key);
  if (found == properties.end()) return {};
  std::string changed;
  for (std::string& entry : base::split_list(found->second)) {
    TRY(change(entry));
    if (!entry.empty()) (changed += changed.empty() ? "" : ",") += entry;
  }
  found->second = std::move(changed);
  return {};
}

base::Result<std::int32_t> ordinal_of(const std::string& pod_name) {
  const std::size_t dash = pod_name.rfind('-');
  std::int32_t ordinal = -1;
  const char* end = pod_name.data() + pod_name.size();
  const char* digits = dash == std::string::npos ? end : pod_name.data() + dash + 1;
  const auto parsed = std::from_chars(digits, end, ordinal);
  if (parsed.ec != std::errc{} || parsed.ptr != end || ordinal < 0) {
    return fail(Errc::kInvalidArgument,
                fmt::format("option --node-id-from-pod-name: '{}' does not end in -ORDINAL", pod_name));
  }
  return ordinal;
}

// Kafka refuses a controller's listeners, and its wish to join the quorum, on a node that is none.
base::Result<> make_broker_only(base::Properties& properties) {
  std::set<std::string> names;
  for (const std::string& name : base::split_list(properties[kControllerListeners])) names.insert(name);
  properties["process.roles"] = "broker";
  properties.erase("controller.quorum.auto.join.enable");
  for (const char* key : {"listeners", "advertised.listeners"}) {
    TRY(change_listeners(properties, key, [&](std::string& entry) -> base::Result<> {
      if (names.contains(entry.substr(0, entry.find("://")))) entry.clear();
      return {};
    }));
  }
  return {};
}

base::Result<> raise_port(base::Properties& properties, const std::string& name, std::int32_t ordinal) {
  constexpr const char* kKey = "advertised.listeners";
  return change_listeners(properties, kKey, [&](std::string& entry) -> base::Result<> {
    if (entry.substr(0, entry.find("://")) != name) return {};
    TRY_ASSIGN(const ListenerAddress address, parse_listener(kKey, entry));
    entry.resize(entry.rfind(':') + 1);
    entry += std::to_string(address.port + ordinal % (65536 - address.port));
    return {};
  });
}

}  // namespace

base::Result<> apply_ordinal(const PodOptions& options, base::Properties& properties) {
  if (!options.pod_name) return {};
  TRY_ASSIGN(const std::int32_t ordinal, ordinal_of(*options.pod_name));
  properties["node.id"] = std::to_string(options.node_id_base + ordinal);
  if (options.controllers && ordinal >= *options.controllers) TRY(make_broker_only(properties));
  for (const std::string& name : options.ports_by_ordinal) TRY(raise_port(properties, name, ordinal));
  return {};
}

base::Result<> fill_addresses(const base::Properties& addresses, base::Properties& properties) {
  return change_listeners(properties, "advertised.listeners", [&](std::string& entry) -> base::Result<> {
    for (std::size_t open = entry.find('{'); open != std::string::npos; open = entry.find('{', open)) {
      const std::string key = entry.substr(open + 1, entry.find('}', open) - open - 1);
      const auto found = addresses.find(key);
      if (found == addresses.end())
        return fail(
            Errc::kInvalidArgument,
            fmt::format("option --addresses: the file has no key {}, which advertised.listeners refers to",
                        key));
      entry.replace(open, key.size() + 2, found->second);
      open += found->second.size();
    }
    return {};
  });
}

}  // namespace penstock::server
