#include "kafka/backup/bucket.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "kafka/backup/keys.h"

namespace penstock::backup {

namespace {

using objects::Fault;

constexpr base::Duration kStoreRetryPause = base::seconds(1);
// No object of a backup comes near this size, so a larger one is not read.
constexpr std::int64_t kBackupObjectBytesMax = std::int64_t{1} << 31;
constexpr std::int64_t kBucketWindowBytes = 32 << 20;
// A small object counts as this much, so that the window also limits the number of requests.
constexpr std::int64_t kReservedBytesMin = 1 << 20;

std::int64_t reserved_bytes(std::int64_t object_bytes) {
  return std::clamp(object_bytes, kReservedBytesMin, kBackupObjectBytesMax);
}

std::unexpected<base::Error> store_failed(const objects::StoreError& error) {
  return base::fail(error.fault() == Fault::kCancelled ? base::Errc::kCancelled : base::Errc::kIo,
                    error.what());
}

bool is_rejection(const objects::StoreError& error) {
  return error.fault() == Fault::kDenied || error.fault() == Fault::kInvalidRequest;
}

aio::Task<objects::StoreResult<std::vector<objects::FailedDelete>>> remove_all(objects::ObjectStore& store,
                                                                               std::vector<std::string> keys,
                                                                               aio::CancelToken cancel) {
  auto failed = co_await store.remove_batch(std::move(keys), std::move(cancel));
  for (const objects::FailedDelete& failure : failed) {
    if (!is_rejection(failure.error)) co_return std::unexpected(failure.error);
  }
  co_return failed;
}

}  // namespace

std::string partition_folder(const TopicEntry& topic, std::size_t partition) {
  return fmt::format("{}{}/{}/", kDataFolder, topic.id, partition);
}

Bucket::Bucket(aio::Reactor& reactor, objects::ObjectStore& store, Options options)
    : reactor_(reactor),
      store_(store),
      options_(std::move(options)),
      window_(options_.budget != nullptr ? *options_.budget : own_budget_, kBucketWindowBytes) {}

Bucket Bucket::with_cancel(aio::CancelToken cancel) const {
  return {reactor_, store_, {options_.prefix, options_.retry_for, std::move(cancel), options_.budget}};
}

aio::Task<base::Result<transfer::Queue::Permit>> Bucket::reserve(std::int64_t object_bytes) {
  const std::uint64_t given_up_before = given_up_calls_;
  transfer::Queue::Permit permit = co_await transfers_.acquire(reserved_bytes(object_bytes));
  if (given_up_calls_ != given_up_before) co_return store_failed(*last_given_up_);
  co_return permit;
}

std::optional<transfer::Queue::Permit> Bucket::try_reserve(std::int64_t object_bytes) {
  return transfers_.try_acquire(reserved_bytes(object_bytes));
}

std::string Bucket::full_key(std::string_view key) const {
  return fmt::format("{}backups/{}", options_.prefix, key);
}

aio::Task<bool> Bucket::should_retry(objects::StoreError error, base::MonoTime started) {
  if (!error.is_transient()) co_return false;
  if (reactor_.now() - started >= options_.retry_for) {
    ++given_up_calls_;
    last_given_up_ = std::move(error);
    co_return false;
  }
  co_return (co_await aio::sleep_for(reactor_, kStoreRetryPause, options_.cancel)).has_value();
}

template <typename Call>
auto Bucket::with_retries(Call call) -> decltype(call()) {
  const base::MonoTime started = reactor_.now();
  while (true) {
    auto result = co_await call();
    const std::uint64_t attempts = store_.overloaded_attempts();
    if (std::exchange(overloaded_attempts_, attempts) != attempts ||
        (!result && result.error().is_transient()))
      window_.on_overload(reactor_.now());
    if (result || !co_await should_retry(result.error(), started)) co_return result;
  }
}

// A write-once bucket rejects the retry of a put whose response was lost. A hold is rewritten to renew it, so
// its content proves nothing.
aio::Task<bool> Bucket::is_rejected_repeat(objects::StoreError error, std::string key,
                                           base::ByteSpan content) {
  if (!is_rejection(error) || key.starts_with(kRestoreFolder)) co_return false;
  const auto stored = co_await get(std::move(key), std::ssize(content));
  co_return stored && *stored&& std::ranges::equal(**stored, content);
}

aio::Task<base::Result<>> Bucket::put(std::string key, base::ByteSpan content) {
  const auto put = co_await with_retries([&] { return store_.put(full_key(key), content, options_.cancel); });
  if (!put && !co_await is_rejected_repeat(put.error(), key, content)) co_return store_failed(put.error());
  uploaded_bytes_ += std::ssize(content);
  co_return base::Result<>{};
}

aio::Task<base::Result<std::optional<base::Bytes>>> Bucket::get(std::string key, std::int64_t bytes_max) {
  const auto limit = static_cast<std::size_t>(std::clamp<std::int64_t>(bytes_max, 0, kBackupObjectBytesMax));
  auto content = co_await with_retries([&] { return store_.get(full_key(key), limit, options_.cancel); });
  if (content) co_return std::move(*content);
  if (content.error().fault() == Fault::kNotFound) co_return std::nullopt;
  if (content.error().fault() != Fault::kOutOfRange) co_return store_failed(content.error());
  co_return base::fail(
      base::Errc::kCorrupt,
      fmt::format("the object {} is corrupt: it has more than {} bytes", location_of(key), limit));
}

aio::Task<base::Result<>> Bucket::remove(std::vector<std::string> keys) {
  CO_TRY_ASSIGN(const auto refused, co_await remove_unprotected(std::move(keys)));
  if (!refused.empty()) co_return store_failed(refused.front().error);
  co_return base::Result<>{};
}

aio::Task<base::Result<std::vector<objects::FailedDelete>>> Bucket::remove_unprotected(
    std::vector<std::string> keys) {
  for (std::string& key : keys) key = full_key(key);
  const auto removed = co_await with_retries([&] { return remove_all(store_, keys, options_.cancel); });
  if (!removed) co_return store_failed(removed.error());
  co_return *removed;
}

aio::Task<base::Result<objects::ListPage>> Bucket::list_unfiltered(std::string folder,
                                                                   std::string page_token) {
  const objects::ListRequest request{.prefix = full_key(folder), .page_token = std::move(page_token)};
  auto page = co_await with_retries([&] { return store_.list(request, options_.cancel); });
  if (!page) co_return store_failed(page.error());
  for (objects::ObjectInfo& object : page->objects) object.key.erase(0, request.prefix.size());
  co_return std::move(*page);
}

aio::Task<base::Result<objects::ListPage>> Bucket::list_page(std::string folder, std::string page_token) {
  CO_TRY_ASSIGN(objects::ListPage page, co_await list_unfiltered(folder, std::move(page_token)));
  std::erase_if(page.objects,
                [&](const objects::ObjectInfo& object) { return !is_backup_key(folder + object.key); });
  co_return page;
}

aio::Task<base::Result<std::optional<std::string>>> Bucket::find_unknown(std::string folder) {
  std::string token;
  do {
    CO_TRY_ASSIGN(objects::ListPage page, co_await list_unfiltered(folder, token));
    for (const objects::ObjectInfo& object : page.objects) {
      std::string key = folder + object.key;
      // Consoles and file gateways create an empty object for each folder.
      const bool is_folder = key.ends_with('/') && object.size_bytes == 0;
      if (!is_folder && !is_backup_key(key) && !is_key_of_nested_prefix(key)) co_return key;
    }
    token = std::move(page.next_page_token);
  } while (!token.empty());
  co_return std::nullopt;
}

aio::Task<base::Result<std::vector<objects::ObjectInfo>>> Bucket::list(std::string folder) {
  std::vector<objects::ObjectInfo> all;
  std::string token;
  do {
    CO_TRY_ASSIGN(objects::ListPage page, co_await list_page(folder, token));
    std::ranges::move(page.objects, std::back_inserter(all));
    token = std::move(page.next_page_token);
  } while (!token.empty());
  co_return all;
}

aio::Task<ObjectRef> Bucket::describe(std::string name, base::ByteSpan content) {
  std::string digest = co_await aio::run_blocking(reactor_, [content] { return digest_of(content); });
  co_return ObjectRef{std::move(name), std::ssize(content), std::move(digest)};
}

aio::Task<base::Result<base::Bytes>> Bucket::read(std::string folder, ObjectRef object) {
  const std::string key = folder + object.name;
  CO_TRY_ASSIGN(std::optional<base::Bytes> content, co_await get(key, object.size_bytes));
  if (!content)
    co_return base::fail(base::Errc::kCorrupt, fmt::format("the object {} is missing", location_of(key)));
  if (co_await describe(object.name, *content) == object) co_return std::move(*content);
  co_return base::fail(
      base::Errc::kCorrupt,
      fmt::format("the object {} is corrupt: its size or its SHA-256 has changed", location_of(key)));
}

template <typename T>
aio::Task<base::Result<T>> Bucket::read_decoded(std::string folder, ObjectRef object,
                                                base::Result<T> (*decode)(base::ByteSpan)) {
  CO_TRY_ASSIGN(const base::Bytes content, co_await read(folder, object));
  auto decoded = co_await aio::run_blocking(reactor_, [&] { return decode(content); });
  if (decoded) co_return decoded;
  co_return base::fail(decoded.error().context("cannot read " + location_of(folder + object.name)));
}

aio::Task<base::Result<ChunkIndex>> Bucket::read_index(std::string folder, ObjectRef index) {
  if (index.name.empty()) co_return ChunkIndex();
  co_return co_await read_decoded(std::move(folder), std::move(index), decode_index);
}

aio::Task<base::Result<Contents>> Bucket::read_contents(ObjectRef metadata) {
  return read_decoded(std::string(kMetadataFolder), std::move(metadata), decode_contents);
}

aio::Task<base::Result<History>> Bucket::read_history(ObjectRef history) {
  if (history.name.empty()) co_return History();
  co_return co_await read_decoded(std::string(kHistoryFolder), std::move(history), decode_history);
}

}  // namespace penstock::backup
