// Bucket: the folder `backups/` of an object store, with retries and verified reads.
//
// Threads: the store's reactor. Digests are computed on the blocking pool.
// Lifetime: the store outlives it, and it outlives its calls.
// Errors: kIo for any failure of the store, kCorrupt for a missing or changed object, kCancelled.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/aio/reactor.h"
#include "base/objects/object_store.h"
#include "base/transfer/queue.h"
#include "kafka/backup/contents.h"
#include "kafka/backup/history.h"

namespace penstock::backup {

inline constexpr std::string_view kManifestFolder = "manifests/";
inline constexpr std::string_view kMetadataFolder = "metadata/";
inline constexpr std::string_view kHistoryFolder = "history/";
inline constexpr std::string_view kDataFolder = "data/";
inline constexpr std::string_view kLockFolder = "locks/";
inline constexpr std::string_view kRestoreFolder = "restores/";
inline constexpr std::string_view kPinFolder = "pins/";
inline constexpr std::string_view kAccessFolder = "access/";
// An object here says that a backup or a deletion may have left unreferenced objects.
inline constexpr std::string_view kUnfinishedFolder = "unfinished/";

// Returns the folder of a partition's chunks and indexes.
std::string partition_folder(const TopicEntry& topic, std::size_t partition);

class Bucket {
 public:
  struct Options {
    std::string prefix{};  // It is relative to the store's, and is empty or ends with a slash.
    // A call that fails with a transient error is repeated for this long.
    base::Duration retry_for{};
    aio::CancelToken cancel{};
    transfer::Budget* budget = nullptr;  // If it is null, the bucket has a budget of its own.
  };

  Bucket(aio::Reactor& reactor, objects::ObjectStore& store, Options options);

  aio::Reactor& reactor() const { return reactor_; }
  // Returns the location of the prefix, which contains `backups/`.
  std::string location() const { return store_.location() + options_.prefix; }
  std::string location_of(std::string_view key) const { return store_.location() + full_key(key); }
  std::int64_t uploaded_bytes() const { return uploaded_bytes_; }
  const aio::CancelToken& cancel() const { return options_.cancel; }
  // Returns the same folder, with calls that only `cancel` ends.
  Bucket with_cancel(aio::CancelToken cancel) const;

  // Work that makes many requests at once holds a permit for each, until it no longer needs the object's
  // bytes. See transfer::Queue. It fails if another call has given up meanwhile, so that not every waiter
  // retries in turn.
  aio::Task<base::Result<transfer::Queue::Permit>> reserve(std::int64_t object_bytes);
  std::optional<transfer::Queue::Permit> try_reserve(std::int64_t object_bytes);

  aio::Task<base::Result<>> put(std::string key, base::ByteSpan content);
  // Returns nullopt only if the store proves that the object is absent.
  aio::Task<base::Result<std::optional<base::Bytes>>> get(std::string key, std::int64_t bytes_max);
  aio::Task<base::Result<>> remove(std::vector<std::string> keys);
  // Returns the objects that the store refuses to delete, such as those with a snapshot or a legal hold.
  aio::Task<base::Result<std::vector<objects::FailedDelete>>> remove_unprotected(
      std::vector<std::string> keys);
  // The keys in the results are relative to `folder`. Objects that fail is_backup_key() are left out, so
  // nothing deletes them, and a page may be empty without being the last.
  aio::Task<base::Result<objects::ListPage>> list_page(std::string folder, std::string page_token);
  aio::Task<base::Result<std::vector<objects::ObjectInfo>>> list(std::string folder);
  // Returns the key of an object in `folder` that listings leave out, and that does not provably belong to a
  // cluster with a longer prefix.
  aio::Task<base::Result<std::optional<std::string>>> find_unknown(std::string folder);

  aio::Task<ObjectRef> describe(std::string name, base::ByteSpan content);
  aio::Task<base::Result<base::Bytes>> read(std::string folder, ObjectRef object);
  aio::Task<base::Result<ChunkIndex>> read_index(std::string folder, ObjectRef index);
  aio::Task<base::Result<Contents>> read_contents(ObjectRef metadata);
  aio::Task<base::Result<History>> read_history(ObjectRef history);

 private:
  std::string full_key(std::string_view key) const;
  aio::Task<base::Result<objects::ListPage>> list_unfiltered(std::string folder, std::string page_token);
  // Waits and returns true if a call that began at `started` should be repeated.
  aio::Task<bool> should_retry(objects::StoreError error, base::MonoTime started);
  aio::Task<bool> is_rejected_repeat(objects::StoreError error, std::string key, base::ByteSpan content);
  template <typename Call>
  auto with_retries(Call call) -> decltype(call());
  template <typename T>
  aio::Task<base::Result<T>> read_decoded(std::string folder, ObjectRef object,
                                          base::Result<T> (*decode)(base::ByteSpan));

  aio::Reactor& reactor_;
  objects::ObjectStore& store_;
  const Options options_;
  std::int64_t uploaded_bytes_ = 0;
  transfer::Budget own_budget_;
  transfer::Window window_;
  transfer::Queue transfers_{reactor_, window_};
  std::uint64_t overloaded_attempts_ = store_.overloaded_attempts();
  std::uint64_t given_up_calls_ = 0;
  std::optional<objects::StoreError> last_given_up_;
};

}  // namespace penstock::backup
