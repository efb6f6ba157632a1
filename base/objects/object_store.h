// ObjectStore: immutable objects under string keys, in an S3 bucket or a directory. See
// docs/internals/object-store.md.
//
// Every back end keeps this contract:
//  - A put is atomic. It is durable and visible to every later call when it succeeds. A put or a delete that
//    fails may still have taken effect, or take effect later, so a caller never reuses a key.
//  - Only Fault::kNotFound proves that an object is absent.
//  - A call makes a bounded number of attempts. The caller decides when to try again after it has failed.
//  - Keys are relative to the store's prefix.
//
// Threads: one reactor. Calls may overlap, and the caller bounds their number.
// Lifetime: a store outlives its calls. To stop, cancel their tokens and wait for them to return.
// Errors: each names the operation and the object, and never contains a credential.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/bytes.h"
#include "base/disk.h"
#include "base/error.h"

namespace penstock::objects {

// The comments give the base::Errc of each fault.
enum class Fault {
  kNotFound,          // kNotFound: the bucket exists, and the object does not.
  kDenied,            // kPermissionDenied: the credentials lack a permission.
  kWrongCredentials,  // kPermissionDenied: the access key, secret key or token is rejected or missing.
  kWrongBucket,       // kInvalidArgument: the bucket or the directory does not exist.
  kWrongRegion,       // kInvalidArgument: the bucket is in another region.
  kThrottled,         // kUnavailable: the server asked for a lower request rate.
  kUnavailable,       // kUnavailable: the server is unreachable or failed.
  kTimedOut,          // kTimedOut.
  kFull,              // kNoSpace: the disk or the bucket's quota is exhausted.
  kCorrupt,           // kCorrupt: a checksum does not match, or a response is invalid.
  kOutOfRange,        // kOutOfRange: the object ends before the range, or exceeds the caller's limit.
  kInvalidRequest,    // kInvalidArgument: a key is invalid, or the server rejected the request's form.
  kLocalIo,           // kIo: the file to upload could not be read.
  kCancelled,         // kCancelled.
};

// Returns the name for logs and metric labels, such as "wrong_region".
std::string_view fault_name(Fault fault);

// This is a base::Error, so TRY and CO_TRY pass it up from a function that returns base::Result.
class [[nodiscard]] StoreError : public base::Error {
 public:
  StoreError(Fault fault, std::string what);
  Fault fault() const { return fault_; }
  // Returns whether the same call may succeed later without a change of the configuration.
  bool is_transient() const;
  StoreError context(std::string_view outer) const;

 private:
  Fault fault_;
};

template <typename T = void>
using StoreResult = std::expected<T, StoreError>;

inline std::unexpected<StoreError> store_failure(Fault fault, std::string what) {
  return std::unexpected(StoreError(fault, std::move(what)));
}

// The bytes must not change during the upload. Reads that wait for the disk run on the blocking pool.
struct FileRange {
  std::shared_ptr<base::File> file;
  std::int64_t position = 0;
  std::int64_t size_bytes = 0;
  // If the caller knows the range's checksum, the upload reads the file once instead of twice. It fails with
  // kCorrupt and stores nothing if the bytes do not match.
  std::optional<std::uint32_t> crc32c{};
};

struct PutReceipt {
  std::uint32_t crc32c = 0;   // This covers the whole object.
  bool is_versioned = false;  // If set, deleting the object keeps its content as a noncurrent version.
};

struct ObjectInfo {
  std::string key;
  std::int64_t size_bytes = 0;
  std::int64_t modified_ms = 0;  // This is by the server's clock, and may be rounded down to seconds.
};

struct ListRequest {
  std::string prefix{};  // It need not end at a slash.
  // If set, keys with a slash after the prefix are reported once, as a folder that ends with that slash.
  bool groups_folders = false;
  std::string page_token{};  // This is the previous page's next_page_token.
  int entries_max = 1000;    // The limit is 1 to 1000, and counts objects and folders.
};

// Objects and folders are each in ascending byte order. A page may be short or empty and not be the last.
// Objects that another program stored under an invalid key are left out.
struct ListPage {
  std::vector<ObjectInfo> objects{};
  std::vector<std::string> folders{};
  std::string next_page_token{};  // It is empty on the last page.
};

struct FailedDelete {
  std::string key;
  StoreError error;
};

// Every Kafka segment fits, because it is smaller than 2 GiB.
inline constexpr std::int64_t kObjectBytesMax = 5'000'000'000;
inline constexpr std::size_t kKeyBytesMax = 768;
inline constexpr std::string_view kTemporaryFolder = ".penstock-tmp";

// A key consists of names joined by single slashes. A name has 1 to 255 printable ASCII characters, and is
// not ".", ".." or ".penstock-tmp". Do not use one key as a folder of another, such as "a" and "a/b":
// directories and some S3 servers cannot hold both. ERRORS: kInvalidRequest.
StoreResult<> validate_key(std::string_view key);

class UploadSource;

class ObjectStore {
 public:
  explicit ObjectStore(aio::Reactor& reactor) : reactor_(reactor) {}
  virtual ~ObjectStore() = default;

  aio::Reactor& reactor() const { return reactor_; }

  // Returns "s3://bucket/prefix/" or the directory's path. It ends with a slash.
  virtual std::string location() const = 0;

  // Counts the attempts that were throttled, timed out or found the server unavailable, and that the back end
  // has repeated by itself. A caller that sees it grow should keep fewer requests in flight.
  virtual std::uint64_t overloaded_attempts() const { return 0; }

  // The caller keeps `content` alive and unchanged until the call returns.
  aio::Task<StoreResult<PutReceipt>> put(std::string key, base::ByteSpan content,
                                         aio::CancelToken cancel = {});
  // Memory use does not depend on the size of the range.
  aio::Task<StoreResult<PutReceipt>> put_file(std::string key, FileRange range, aio::CancelToken cancel = {});

  // Fills all of `into` from `position`, and returns the size of the whole object. The caller keeps `into`
  // alive until the call returns, and verifies the content, because S3 has no checksum for a range.
  // ERRORS: kOutOfRange if the object ends before the range does.
  aio::Task<StoreResult<std::int64_t>> read(std::string key, std::int64_t position,
                                            std::span<std::uint8_t> into, aio::CancelToken cancel = {});
  // Like read(), but allocates the buffer.
  aio::Task<StoreResult<base::Bytes>> get_range(std::string key, std::int64_t position,
                                                std::size_t size_bytes, aio::CancelToken cancel = {});
  // Returns the whole object. ERRORS: kOutOfRange if it is larger than `bytes_max`.
  aio::Task<StoreResult<base::Bytes>> get(std::string key, std::size_t bytes_max,
                                          aio::CancelToken cancel = {});

  aio::Task<StoreResult<ObjectInfo>> head(std::string key, aio::CancelToken cancel = {});
  aio::Task<StoreResult<ListPage>> list(ListRequest request, aio::CancelToken cancel = {});

  // Deleting an absent object succeeds.
  aio::Task<StoreResult<>> remove(std::string key, aio::CancelToken cancel = {});
  // Deletes any number of objects, and returns those that may still exist. An empty result means success.
  aio::Task<std::vector<FailedDelete>> remove_batch(std::vector<std::string> keys,
                                                    aio::CancelToken cancel = {});

  // Returns whether a lifecycle rule deletes all noncurrent versions under the store's prefix. Only a bucket
  // with versioning needs one. ERRORS: kDenied without s3:GetLifecycleConfiguration, which is optional.
  aio::Task<StoreResult<bool>> expires_noncurrent_versions(aio::CancelToken cancel = {});

 protected:
  // The public functions validate the arguments, keep them alive, and add the operation and the object to
  // errors. `into` is never empty, and `keys` has 1 to 1000 entries.
  virtual aio::Task<StoreResult<PutReceipt>> do_put(const std::string& key, UploadSource& source,
                                                    aio::CancelToken cancel) = 0;
  virtual aio::Task<StoreResult<std::int64_t>> do_read(const std::string& key, std::int64_t position,
                                                       std::span<std::uint8_t> into,
                                                       aio::CancelToken cancel) = 0;
  virtual aio::Task<StoreResult<base::Bytes>> do_get(const std::string& key, std::size_t bytes_max,
                                                     aio::CancelToken cancel) = 0;
  virtual aio::Task<StoreResult<ObjectInfo>> do_head(const std::string& key, aio::CancelToken cancel) = 0;
  virtual aio::Task<StoreResult<ListPage>> do_list(const ListRequest& request, aio::CancelToken cancel) = 0;
  virtual aio::Task<StoreResult<std::vector<FailedDelete>>> do_remove(std::span<const std::string> keys,
                                                                      aio::CancelToken cancel) = 0;
  virtual aio::Task<StoreResult<bool>> do_expires_noncurrent_versions(aio::CancelToken cancel);

  // ERRORS of both: kOutOfRange.
  static StoreResult<> check_within_object(std::int64_t position, std::size_t size_bytes,
                                           std::int64_t object_bytes);
  static StoreResult<> check_within_limit(std::int64_t object_bytes, std::size_t bytes_max);

  aio::Reactor& reactor_;
};

}  // namespace penstock::objects
