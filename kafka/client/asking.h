// How views ask: all brokers at once, each question once.
//
// Threads: the client's reactor.
#pragma once

#include <utility>
#include <vector>

#include "base/aio/gate.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/gap.h"
#include "kafka/client/once.h"

namespace penstock::view {

inline constexpr std::int32_t kAnyBroker = -1;

// An answer that is refused as a whole is an error. ERRORS: those of the client and of
// kafka::response_error().
template <typename Request>
aio::Task<base::Result<typename Request::Response>> ask(kafka::AdminClient& admin, std::int32_t broker,
                                                        Request request, base::Duration patience) {
  auto response =
      co_await admin.ask_broker(kafka::NodeId(broker), kafka::Once<Request>{std::move(request), patience});
  if constexpr (requires { response->error_code; }) {
    if (response && response->error_code != 0)
      co_return base::fail(kafka::response_error(response->error_code));
  }
  co_return response;
}

// Whether nothing came back, so that the next question would wait in vain too.
inline bool is_silence(const base::Error& error) {
  return error.code() == base::Errc::kUnavailable || error.code() == base::Errc::kTimedOut;
}

// Runs them side by side, and ends when all have.
inline aio::Task<> all_of(std::vector<aio::Task<>> tasks) {
  aio::Gate gate;
  for (aio::Task<>& task : tasks) aio::spawn(gate, "view", std::move(task));
  co_await gate.close();
}

}  // namespace penstock::view
