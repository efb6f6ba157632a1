#include "broker/server/admin/reactor_pulse.h"

#include <fmt/core.h>

#include "base/aio/sleep.h"

namespace penstock::server {

namespace {
constexpr auto kPulseEvery = base::milliseconds(5);
}

ReactorPulse::ReactorPulse(aio::Reactor& control, const std::vector<aio::Reactor*>& lanes)
    : control_(control), lanes_(std::make_shared<std::vector<Lane>>()) {
  for (aio::Reactor* lane : lanes) lanes_->push_back({.reactor = lane});
}

aio::Task<std::string> ReactorPulse::ask() {
  for (std::size_t i = 0; i < lanes_->size(); ++i) {
    Lane& lane = (*lanes_)[i];
    if (lane.owes_answer) continue;
    lane.owes_answer = true;
    lane.reactor->post([&control = control_, lanes = lanes_, i] {
      control.post([lanes, i] { (*lanes)[i].owes_answer = false; });
    });
  }
  const base::MonoTime deadline = control_.now() + kPatience;
  while (!silent().empty() && control_.now() < deadline) (void)co_await aio::sleep_for(control_, kPulseEvery);
  co_return silent();
}

std::string ReactorPulse::silent() const {
  std::string names;
  for (std::size_t i = 0; i < lanes_->size(); ++i) {
    if ((*lanes_)[i].owes_answer) names += fmt::format("{}reactor-{}", names.empty() ? "" : ", ", i);
  }
  return names;
}

}  // namespace penstock::server
