#include "broker/handlers/records/refresh_prompts.h"

#include "broker/handlers/services.h"

namespace penstock::handlers {

bool RefreshPrompts::is_due(const RequestContext& context) {
  const RefreshPrompts* prompts = context.services.refresh_prompts;
  return context.software == kafka::ClientSoftware::kLibrdkafka && prompts != nullptr &&
         context.refresh_prompted_at != nullptr &&
         *context.refresh_prompted_at < prompts->announced_at_.load();
}

bool RefreshPrompts::take(const RequestContext& context, bool closes) {
  RefreshPrompts& prompts = *context.services.refresh_prompts;
  const base::MonoTime now = context.reactor.now();
  const bool is_recent = now - prompts.announced_at_.load() <= kLifetime;
  if (is_recent && closes) {
    base::MonoTime next = prompts.next_close_at_;
    if (now < next || !prompts.next_close_at_.compare_exchange_strong(next, now + kCloseInterval))
      return false;
  }
  *context.refresh_prompted_at = now;
  return is_recent;
}

}  // namespace penstock::handlers
