// Runs a store on a real reactor, and lets a test wait for its calls.
#pragma once

#include <future>
#include <memory>
#include <string>
#include <utility>

#include "base/aio/asio_reactor.h"
#include "base/aio/gate.h"
#include "base/disk.h"
#include "base/objects/object_store.h"
#include "base/random.h"
#include "tests/support/temp_dir.h"

namespace penstock::objects::test {

class StoreHost {
 public:
  aio::AsioReactor& reactor() { return thread_.reactor(); }

  template <typename T>
  std::future<T> start(aio::Task<T> task) {
    std::promise<T> promise;
    std::future<T> future = promise.get_future();
    reactor().post([done = deliver(std::move(task), std::move(promise))]() mutable {
      aio::start_detached(std::move(done));
    });
    return future;
  }
  template <typename T>
  T wait(aio::Task<T> task) {
    return start(std::move(task)).get();
  }
  // Call this before the stores are destroyed.
  void stop() { thread_.stop_and_join(); }

  base::PosixDisk disk;
  base::SystemRandom random;
  testing::TempDir directory;

 private:
  template <typename T>
  static aio::Task<> deliver(aio::Task<T> task, std::promise<T> promise) {
    promise.set_value(co_await task);
  }

  base::SystemClock clock_;
  aio::BlockingPool pool_{4};
  aio::ReactorThread thread_{clock_, pool_, "store"};
};

// Returns "ok", or the name of the fault.
template <typename T>
std::string outcome(const StoreResult<T>& result) {
  return result ? "ok" : std::string(fault_name(result.error().fault()));
}

}  // namespace penstock::objects::test
