#include "base/objects/s3/change_pacer.h"

#include <algorithm>

namespace penstock::objects::s3 {

aio::Task<StoreResult<>> ChangePacer::wait(std::span<const std::string> keys, aio::CancelToken cancel) const {
  base::Duration delay{};
  for (const std::string& key : keys) {
    if (const auto found = allowed_at_.find(key); found != allowed_at_.end())
      delay = std::max<base::Duration>(delay, found->second - reactor_.now());
  }
  if (delay == base::Duration{}) co_return StoreResult<>();
  const auto waited = co_await aio::sleep_for(reactor_, delay, cancel);
  if (!waited) co_return store_failure(Fault::kCancelled, waited.error().what());
  co_return StoreResult<>();
}

void ChangePacer::on_changed(std::span<const std::string> keys) {
  const base::MonoTime now = reactor_.now();
  std::erase_if(allowed_at_, [now](const auto& entry) { return entry.second <= now; });
  for (const std::string& key : keys) allowed_at_[key] = now + base::seconds(1);
}

}  // namespace penstock::objects::s3
