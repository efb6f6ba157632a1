// An object store in memory with injectable faults, for unit tests and the simulation.
//
//   MemoryBucket bucket;
//   MemoryStore store(reactor, bucket);
//   bucket.inject = [](StoreOperation, const std::string& key) { return StoreInjection{.fault =
//   Fault::kDenied}; };
//
// An injected fault is the result of the whole call, as if the S3 back end had used up its attempts.
//
// Threads: a bucket and all of its stores use one thread, as the reactors of a simulation do.
// Lifetime: the bucket outlives its stores, and the reactors that still have a late write to apply.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/aio/reactor.h"
#include "base/aio/sleep.h"
#include "base/crc32c.h"
#include "base/objects/object_store.h"
#include "base/objects/store_try.h"
#include "base/objects/upload_source.h"
#include "base/random.h"

namespace penstock::testing {

enum class StoreOperation { kPut, kGet, kHead, kList, kDelete };

struct StoreInjection {
  base::Duration delay{};  // The call takes this long before it has an effect or fails.
  // A 503 is kThrottled or kUnavailable, and a 403 is kDenied.
  std::optional<objects::Fault> fault{};
  // If set, a put or a delete that fails takes effect nevertheless. Zero models a lost response. A longer
  // time models a request that reaches the server after the call has returned.
  std::optional<base::Duration> takes_effect_after{};
  bool was_throttled = false;  // The back end has retried the call after a 503 SlowDown.
};

struct MemoryBucket {
  struct Object {
    base::Bytes content;
    std::int64_t modified_ms = 0;
  };
  using Injector = std::function<StoreInjection(StoreOperation operation, const std::string& key)>;

  std::map<std::string, Object> objects;  // The keys include the stores' prefixes.
  Injector inject;                        // It is called once for each call, or for each key of a batch.
  std::map<StoreOperation, std::int64_t> calls;
  std::int64_t uploaded_bytes = 0;
  std::int64_t downloaded_bytes = 0;
};

// Delays every call, and fails `percent` of them with a timeout, a lost response, a late write, a 503 or a
// 403. `random` outlives the injector.
inline MemoryBucket::Injector random_store_faults(base::Random& random, std::uint64_t percent) {
  return [&random, percent](StoreOperation, const std::string&) -> StoreInjection {
    using objects::Fault;
    const base::Duration delay = base::milliseconds(1 + random.below(50));
    if (random.below(100) >= percent) return {delay};
    const base::Duration late = base::milliseconds(1 + random.below(5000));
    const StoreInjection faults[] = {{base::seconds(30), Fault::kTimedOut},
                                     {delay, Fault::kUnavailable, base::Duration::zero()},
                                     {base::seconds(30), Fault::kTimedOut, late},
                                     {delay, Fault::kThrottled},
                                     {delay, Fault::kDenied}};
    return faults[random.below(std::size(faults))];
  };
}

// Lets every call succeed, as a busy bucket in another region does. Responses overtake each other, one call
// in ten is retried after a 503 SlowDown, and one in a hundred stalls. `random` outlives the injector.
inline MemoryBucket::Injector distant_store(base::Random& random) {
  return [&random](StoreOperation, const std::string&) -> StoreInjection {
    const std::uint64_t kind = random.below(100);
    const bool was_throttled = kind < 10;
    const std::uint64_t delay_ms_max = kind == 99 ? 8000 : was_throttled ? 600 : 100;
    return {.delay = base::milliseconds(50 + random.below(delay_ms_max)), .was_throttled = was_throttled};
  };
}

class MemoryStore final : public objects::ObjectStore {
 public:
  // `prefix` is empty or ends with a slash.
  MemoryStore(aio::Reactor& reactor, MemoryBucket& bucket, std::string prefix = "")
      : ObjectStore(reactor), bucket_(bucket), prefix_(std::move(prefix)) {}

  std::string location() const override { return "memory://" + prefix_; }
  std::uint64_t overloaded_attempts() const override { return overloaded_attempts_; }

 private:
  template <typename T = void>
  using Call = aio::Task<objects::StoreResult<T>>;

  // Waits, applies `write` unless a fault prevents it, and returns the fault.
  Call<> perform(StoreOperation operation, const std::string& key, aio::CancelToken cancel,
                 aio::Reactor::Work write = nullptr) {
    ++bucket_.calls[operation];
    const StoreInjection injection =
        bucket_.inject ? bucket_.inject(operation, prefix_ + key) : StoreInjection{};
    if (!co_await aio::sleep_for(reactor_, injection.delay, cancel))
      co_return objects::store_failure(objects::Fault::kCancelled, "cancelled");
    if (injection.was_throttled) ++overloaded_attempts_;
    if (write && (!injection.fault || injection.takes_effect_after == base::Duration::zero())) {
      write();
    } else if (write && injection.takes_effect_after) {
      reactor_.call_after(*injection.takes_effect_after, std::move(write));
    }
    if (!injection.fault) co_return objects::StoreResult<>();
    co_return objects::store_failure(*injection.fault,
                                     "injected fault " + std::string(objects::fault_name(*injection.fault)));
  }

  Call<const MemoryBucket::Object*> find(StoreOperation operation, const std::string& key,
                                         aio::CancelToken cancel) {
    STORE_CO_TRY(co_await perform(operation, key, cancel));
    const auto found = bucket_.objects.find(prefix_ + key);
    if (found == bucket_.objects.end())
      co_return objects::store_failure(objects::Fault::kNotFound, "the object does not exist");
    co_return &found->second;
  }

  Call<objects::PutReceipt> do_put(const std::string& key, objects::UploadSource& source,
                                   aio::CancelToken cancel) override {
    base::Bytes content;
    const auto append = [&](std::int64_t, base::ByteSpan piece) {
      content.insert(content.end(), piece.begin(), piece.end());
      return objects::StoreResult<>();
    };
    STORE_CO_TRY_ASSIGN(const std::uint32_t crc32c, co_await source.scan(append, cancel));
    auto write = [&bucket = bucket_, &reactor = reactor_, name = prefix_ + key,
                  bytes = std::move(content)]() mutable {
      bucket.uploaded_bytes += std::ssize(bytes);
      bucket.objects[name] = {std::move(bytes), reactor.wall_ms()};
    };
    STORE_CO_TRY(co_await perform(StoreOperation::kPut, key, cancel, std::move(write)));
    co_return objects::PutReceipt{crc32c};
  }

  Call<std::int64_t> do_read(const std::string& key, std::int64_t position, std::span<std::uint8_t> into,
                             aio::CancelToken cancel) override {
    STORE_CO_TRY_ASSIGN(const auto* object, co_await find(StoreOperation::kGet, key, cancel));
    STORE_CO_TRY(check_within_object(position, into.size(), std::ssize(object->content)));
    std::copy_n(object->content.begin() + position, into.size(), into.begin());
    bucket_.downloaded_bytes += std::ssize(into);
    co_return std::ssize(object->content);
  }

  Call<base::Bytes> do_get(const std::string& key, std::size_t bytes_max, aio::CancelToken cancel) override {
    STORE_CO_TRY_ASSIGN(const auto* object, co_await find(StoreOperation::kGet, key, cancel));
    STORE_CO_TRY(check_within_limit(std::ssize(object->content), bytes_max));
    bucket_.downloaded_bytes += std::ssize(object->content);
    co_return object->content;
  }

  Call<objects::ObjectInfo> do_head(const std::string& key, aio::CancelToken cancel) override {
    STORE_CO_TRY_ASSIGN(const auto* object, co_await find(StoreOperation::kHead, key, cancel));
    co_return objects::ObjectInfo{key, std::ssize(object->content), object->modified_ms};
  }

  Call<objects::ListPage> do_list(const objects::ListRequest& request, aio::CancelToken cancel) override {
    STORE_CO_TRY(co_await perform(StoreOperation::kList, request.prefix, cancel));
    objects::ListPage page;
    std::string last = request.page_token;
    int entries = 0;
    for (auto at = bucket_.objects.lower_bound(prefix_ + std::max(request.prefix, last));
         at != bucket_.objects.end() && at->first.starts_with(prefix_ + request.prefix); ++at) {
      const std::string key = at->first.substr(prefix_.size());
      const std::size_t slash = request.groups_folders ? key.find('/', request.prefix.size()) : key.npos;
      const std::string entry = slash == key.npos ? key : key.substr(0, slash + 1);
      if (entry <= last) continue;
      if (entries++ == request.entries_max) {
        page.next_page_token = last;
        break;
      }
      last = entry;
      if (slash == key.npos) {
        page.objects.push_back({key, std::ssize(at->second.content), at->second.modified_ms});
      } else {
        page.folders.push_back(entry);
      }
    }
    co_return page;
  }

  Call<std::vector<objects::FailedDelete>> do_remove(std::span<const std::string> keys,
                                                     aio::CancelToken cancel) override {
    std::vector<objects::FailedDelete> failed;
    for (const std::string& key : keys) {
      auto erase = [&bucket = bucket_, name = prefix_ + key] { bucket.objects.erase(name); };
      const auto removed = co_await perform(StoreOperation::kDelete, key, cancel, std::move(erase));
      if (!removed) failed.push_back({key, removed.error()});
    }
    co_return failed;
  }

  MemoryBucket& bucket_;
  const std::string prefix_;
  std::uint64_t overloaded_attempts_ = 0;
};

}  // namespace penstock::testing
