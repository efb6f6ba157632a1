#include "operator/local/probe.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/net/http_client.h"

namespace penstock::local {

namespace {

std::uint16_t port_of(const Json& container, const Json& port) {
  if (port.is_number_integer()) return port.get<std::uint16_t>();
  const Json& ports = value_at(container, "/ports");
  if (ports.is_array() && port.is_string())
    for (const Json& item : ports)
      if (text_at(item, "/name") == port.get<std::string>())
        return static_cast<std::uint16_t>(number_at(item, "/containerPort", 0));
  return 0;
}

}  // namespace

ProbeSpec probe_of(const Json& container, const char* name) {
  ProbeSpec spec;
  const Json& probe = value_at(container, std::string("/") + name);
  if (!probe.is_object()) return spec;
  const bool is_http = probe.contains("httpGet");
  if (!is_http && !probe.contains("tcpSocket")) return spec;
  spec.is_set = true;
  spec.port = port_of(container, value_at(probe, is_http ? "/httpGet/port" : "/tcpSocket/port"));
  if (is_http) {
    spec.path = text_at(probe, "/httpGet/path");
    if (spec.path.empty()) spec.path = "/";
  }
  spec.initial_delay = base::seconds(number_at(probe, "/initialDelaySeconds", 0));
  spec.period = base::seconds(number_at(probe, "/periodSeconds", 10));
  spec.timeout = base::seconds(number_at(probe, "/timeoutSeconds", 1));
  spec.failure_threshold = static_cast<int>(number_at(probe, "/failureThreshold", 3));
  spec.success_threshold = static_cast<int>(number_at(probe, "/successThreshold", 1));
  return spec;
}

aio::Task<bool> ask(aio::Reactor& reactor, aio::Transport& transport, ProbeSpec probe, std::string address) {
  const base::MonoTime deadline = reactor.now() + probe.timeout;
  auto stream = co_await transport.connect(address, probe.port, deadline);
  if (!stream) co_return false;
  if (probe.path.empty()) co_return true;
  net::HttpClientRequest request{.target = probe.path,
                                 .host = fmt::format("{}:{}", address, probe.port),
                                 .headers = "User-Agent: penstock-local\r\n",
                                 .skips_response_body = true};
  const auto response = co_await net::http_exchange(reactor, **stream, std::move(request), deadline);
  co_return response && response->status >= 200 && response->status < 400;
}

void ProbeState::record(bool answer) {
  failures_ = answer ? 0 : failures_ + 1;
  successes_ = answer ? successes_ + 1 : 0;
  if (successes_ >= spec_.success_threshold) is_passing_ = true;
  if (failures_ >= spec_.failure_threshold) is_passing_ = false;
}

}  // namespace penstock::local
