#include "cli/registry/blocking_registry.h"

#include <thread>

#include "base/aio/asio_reactor.h"
#include "base/aio/gate.h"
#include "base/aio/sleep.h"

namespace penstock::registry {
namespace {

template <typename T, typename Fetch>
aio::Task<> fetch_and_stop(aio::AsioReactor& reactor, const Fetch& fetch, base::Result<T>& fetched) {
  co_await aio::yield(reactor);
  fetched = co_await fetch(reactor);
  reactor.post([&reactor] { reactor.stop(); });
}

template <typename T, typename Fetch>
base::Result<T> fetch_on_thread(const base::SystemClock& clock, const Fetch& fetch) {
  base::Result<T> fetched;
  std::thread([&] {
    aio::BlockingPool pool(1);
    aio::AsioReactor reactor(clock, pool);
    aio::start_detached(fetch_and_stop(reactor, fetch, fetched));
    reactor.run();
  }).join();
  return fetched;
}

}  // namespace

base::Result<decode::SharedSchema> BlockingRegistry::find(const decode::SchemaId& id, std::string_view topic,
                                                          bool is_key) {
  auto cached = cache_.find(id);
  if (cached && !*cached && cached->error().code() == base::Errc::kLimitExceeded) {
    cache_latest(subject_of(topic, is_key));
    cached = cache_.find(id);
  }
  if (cached) return std::move(*cached);
  if (auto error = client_.outage(clock_.now())) return base::fail(std::move(*error));
  return cache_.add(id, fetch_on_thread<decode::SchemaSource>(
                            clock_, [&](aio::AsioReactor& reactor) { return client_.fetch(reactor, id); }));
}

// After a failure, the record keeps the error of its own ID.
void BlockingRegistry::cache_latest(const std::string& subject) {
  base::MonoTime& next_fetch = next_fetch_by_subject_[subject];
  if (clock_.now() < next_fetch) return;
  const auto latest = fetch_latest(subject);
  next_fetch = clock_.now() + decode::SchemaCache::kFailureLifetime;
  if (latest && *latest) (void)cache_.add({(*latest)->id}, (*latest)->source);
}

base::Result<RegisteredSchema> BlockingRegistry::fetch_for_encoding(std::int32_t id) {
  return fetch_on_thread<RegisteredSchema>(
      clock_, [&](aio::AsioReactor& reactor) { return client_.fetch_for_encoding(reactor, id); });
}

base::Result<std::optional<RegisteredSchema>> BlockingRegistry::fetch_latest(const std::string& subject) {
  return fetch_on_thread<std::optional<RegisteredSchema>>(
      clock_, [&](aio::AsioReactor& reactor) { return client_.fetch_latest(reactor, subject); });
}

}  // namespace penstock::registry
