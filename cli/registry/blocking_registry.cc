#include "cli/registry/blocking_registry.h"

#include <thread>

#include "base/aio/asio_reactor.h"
#include "base/aio/gate.h"
#include "base/aio/sleep.h"

namespace penstock::registry {
namespace {

aio::Task<> fetch_and_stop(aio::AsioReactor& reactor, RegistryClient& client, decode::SchemaId id,
                           base::Result<decode::SchemaSource>& fetched) {
  co_await aio::yield(reactor);
  fetched = co_await client.fetch(reactor, std::move(id));
  reactor.post([&reactor] { reactor.stop(); });
}

}  // namespace

base::Result<decode::SharedSchema> BlockingRegistry::find(const decode::SchemaId& id) {
  if (auto cached = cache_.find(id)) return std::move(*cached);
  if (auto error = client_.outage(clock_.now())) return base::fail(std::move(*error));
  base::Result<decode::SchemaSource> fetched;
  std::thread([&] {
    aio::BlockingPool pool(1);
    aio::AsioReactor reactor(clock_, pool);
    aio::start_detached(fetch_and_stop(reactor, client_, id, fetched));
    reactor.run();
  }).join();
  return cache_.add(id, fetched);
}

}  // namespace penstock::registry
