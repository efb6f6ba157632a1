#include "broker/handlers/handler.h"

#include "broker/handlers/logger.h"
#include "broker/handlers/services.h"

namespace penstock::handlers {

namespace {

constexpr auto kLogEvery = base::seconds(1);

// At most one line a second on each reactor thread.
bool may_log(const RequestContext& context) {
  thread_local base::MonoTime next{};
  const base::MonoTime now = context.reactor.now();
  if (now < next) return false;
  next = now + kLogEvery;
  return true;
}

}  // namespace

Reply encode_reply(const RequestContext& context, base::Result<> encoded, base::Bytes bytes,
                   std::vector<kafka::RecordsPiece> pieces) {
  if (!encoded) {
    log.error("Closing connection after failing to encode the {} v{} response to {}: {}",
              kafka::api_name(context.api_key), context.api_version, context.client_host,
              encoded.error().what());
    return closing_reply();
  }
  return Reply{
      .bytes = std::move(bytes), .pieces = std::move(pieces), .is_silent = false, .must_close = false};
}

Reply malformed_reply(const RequestContext& context, const base::Error& error) {
  if (may_log(context)) {
    log.warn("Closing connection due to a malformed {} v{} request from {}: {}",
             kafka::api_name(context.api_key), context.api_version, context.client_host, error.what());
  }
  return closing_reply();
}

base::MemoryCharge charge_memory(const RequestContext& context, std::size_t bytes) {
  return base::MemoryCharge(context.services.memory, bytes,
                            static_cast<base::MemoryBudget::Account>(context.api_key));
}

bool is_memory_short(const RequestContext& context) {
  return context.services.memory != nullptr && context.services.memory->is_short();
}

}  // namespace penstock::handlers
