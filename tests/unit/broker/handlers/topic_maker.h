// A controller that answers with nothing unless a test says more, and one that says yes to every topic.
#pragma once

#include <string>
#include <vector>

#include "broker/metadata/controller_api.h"

namespace penstock::handlers {

// Self::respond(request) answers what it takes.
template <typename Self>
class FakeController : public metadata::ControllerApi {
  aio::Task<> answer(aio::Reactor& /*home*/, metadata::AnyCall call) override {
    std::visit([this](auto* typed) { serve(static_cast<Self&>(*this), *typed); }, call);
    co_return;
  }
  template <typename Call>
  static void serve(Self& self, Call& call) {
    if constexpr (requires { self.respond(call.request); }) call.response = self.respond(call.request);
  }
};

class TopicMaker final : public FakeController<TopicMaker> {
 public:
  kafka::CreateTopicsResponse respond(const kafka::CreateTopicsRequest& request) {
    kafka::CreateTopicsResponse response;
    for (const auto& topic : request.topics) {
      asked.push_back(topic.name);
      response.topics.emplace_back().name = topic.name;
    }
    ++calls;
    return response;
  }
  std::vector<std::string> asked;
  int calls = 0;
};

}  // namespace penstock::handlers
