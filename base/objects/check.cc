#include "base/objects/check.h"

#include <fmt/core.h>

#include "base/objects/cleanup_token.h"
#include "base/objects/store_try.h"

namespace penstock::objects {

namespace {

constexpr std::string_view kProbePrefix = ".penstock-check-";
constexpr std::string_view kProbeContent =
    "Penstock wrote this object to check its access. You can delete it.\n";
constexpr std::int64_t kProbeAgeMsMax = 3'600'000;

// Returns the keys of the probes that earlier checks abandoned.
aio::Task<StoreResult<std::vector<std::string>>> verify_probe(ObjectStore& store, std::string key,
                                                              aio::CancelToken cancel) {
  // Tiered reads depend on ranges, which some proxies and servers ignore.
  const std::string_view expected = kProbeContent.substr(1);
  STORE_CO_TRY_ASSIGN(const base::Bytes content, co_await store.get_range(key, 1, expected.size(), cancel));
  STORE_CO_TRY_ASSIGN(const ListPage own, co_await store.list({.prefix = key}, cancel));
  if (base::as_text(content) != expected || own.objects.size() != 1) {
    co_return store_failure(Fault::kCorrupt,
                            fmt::format("check {}{}: the object was written, but {}", store.location(), key,
                                        own.objects.size() != 1 ? "is not listed" : "has other content"));
  }
  STORE_CO_TRY_ASSIGN(const ListPage all, co_await store.list({.prefix = std::string(kProbePrefix)}, cancel));
  std::vector<std::string> abandoned;
  for (const ObjectInfo& probe : all.objects) {
    const bool is_old = probe.modified_ms < own.objects.front().modified_ms - kProbeAgeMsMax;
    if (is_old && probe.key.size() == key.size() && probe.size_bytes == std::ssize(kProbeContent))
      abandoned.push_back(probe.key);
  }
  co_return abandoned;
}

}  // namespace

aio::Task<StoreResult<>> check_readable(ObjectStore& store, aio::CancelToken cancel) {
  STORE_CO_TRY(co_await store.list({.entries_max = 1}, cancel));
  co_return StoreResult<>();
}

aio::Task<StoreResult<>> check_writable(ObjectStore& store, base::Random& random, aio::CancelToken cancel) {
  STORE_CO_TRY(co_await check_readable(store, cancel));
  const std::string key = fmt::format("{}{:016x}", kProbePrefix, random.next());
  // A cancelled put could take effect after the delete, so it gets the same time to finish.
  const CleanupToken cleanup(store.reactor(), cancel);
  STORE_CO_TRY(co_await store.put(key, base::as_bytes(kProbeContent), cleanup.token()));
  const auto abandoned = co_await verify_probe(store, key, cancel);
  const auto removed = co_await store.remove(key, cleanup.token());
  if (!abandoned) co_return std::unexpected(abandoned.error());
  if (!removed) co_return removed;
  const std::vector<FailedDelete> failed = co_await store.remove_batch(*abandoned, cancel);
  if (!failed.empty()) co_return std::unexpected(failed.front().error);
  co_return StoreResult<>();
}

}  // namespace penstock::objects
