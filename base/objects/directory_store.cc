#include "base/objects/directory_store.h"

#include <utility>

#include <fmt/core.h>

#include "base/aio/sleep.h"
#include "base/objects/object_files.h"
#include "base/objects/store_try.h"
#include "base/objects/upload_source.h"

namespace penstock::objects {

namespace {

// A temporary file that nothing has written for this long is abandoned. If its put is still running, that put
// fails, so a wrong clock cannot lose an object.
constexpr std::chrono::hours kTemporaryAgeMax(1);

StoreResult<> read_whole_range(base::File& file, std::int64_t position, std::span<std::uint8_t> into) {
  const auto count = file.read_at(position, into);
  if (!count) return ObjectFiles::failure(count.error());
  if (*count < into.size()) return store_failure(Fault::kCorrupt, "the file was truncated during the read");
  return {};
}

class DirectoryStore final : public ObjectStore {
 public:
  DirectoryStore(aio::Reactor& reactor, base::Disk& disk, base::Random& random, std::string directory,
                 std::string prefix)
      : ObjectStore(reactor),
        random_(random),
        files_(disk, std::move(directory)),
        prefix_(std::move(prefix)) {}

  std::string location() const override { return files_.root() + prefix_; }

 private:
  aio::Task<StoreResult<PutReceipt>> do_put(const std::string& key, UploadSource& source,
                                            aio::CancelToken cancel) override {
    const bool sweeps = !next_sweep_ || reactor_.now() >= *next_sweep_;
    if (sweeps) next_sweep_ = reactor_.now() + kTemporaryAgeMax;
    const std::int64_t abandoned_ms = reactor_.wall_ms() - base::milliseconds(kTemporaryAgeMax).count();
    const std::string unique_name = fmt::format("{:016x}", random_.next());
    const auto create = [&] {
      if (sweeps) files_.discard_temporaries(abandoned_ms);
      return files_.create_temporary(unique_name);
    };
    STORE_CO_TRY_ASSIGN(auto file, co_await aio::run_blocking(reactor_, create));
    const auto write = [&](std::int64_t position, base::ByteSpan piece) -> StoreResult<> {
      if (const auto written = file->write_at(position, piece); !written)
        return ObjectFiles::failure(written.error());
      // Otherwise the final sync would hold its thread for the whole object.
      file->start_write_back(position, std::ssize(piece));
      return {};
    };
    const auto crc32c = co_await source.scan(write, cancel);
    co_return co_await aio::run_blocking(reactor_, [&]() -> StoreResult<PutReceipt> {
      const std::unique_ptr<base::File> temporary = std::move(file);
      const auto published =
          crc32c ? files_.publish(*temporary, prefix_ + key) : std::unexpected(crc32c.error());
      if (published) return PutReceipt{*crc32c};
      files_.discard(*temporary);
      return std::unexpected(published.error());
    });
  }

  aio::Task<StoreResult<std::int64_t>> do_read(const std::string& key, std::int64_t position,
                                               std::span<std::uint8_t> into, aio::CancelToken) override {
    co_return co_await aio::run_blocking(reactor_, [&]() -> StoreResult<std::int64_t> {
      TRY_ASSIGN(const auto object, files_.open(prefix_ + key));
      TRY(check_within_object(position, into.size(), object.size_bytes));
      TRY(read_whole_range(*object.file, position, into));
      return object.size_bytes;
    });
  }

  aio::Task<StoreResult<base::Bytes>> do_get(const std::string& key, std::size_t bytes_max,
                                             aio::CancelToken) override {
    co_return co_await aio::run_blocking(reactor_, [&]() -> StoreResult<base::Bytes> {
      TRY_ASSIGN(const auto object, files_.open(prefix_ + key));
      TRY(check_within_limit(object.size_bytes, bytes_max));
      base::Bytes content(static_cast<std::size_t>(object.size_bytes));
      TRY(read_whole_range(*object.file, 0, content));
      return content;
    });
  }

  aio::Task<StoreResult<ObjectInfo>> do_head(const std::string& key, aio::CancelToken) override {
    auto info = co_await aio::run_blocking(reactor_, [&] { return files_.stat(prefix_ + key); });
    if (info) info->key = key;
    co_return info;
  }

  aio::Task<StoreResult<ListPage>> do_list(const ListRequest& request, aio::CancelToken) override {
    ListRequest by_name = request;
    by_name.prefix = prefix_ + request.prefix;
    STORE_CO_TRY_ASSIGN(ListPage page,
                        co_await aio::run_blocking(reactor_, [&] { return files_.list(by_name); }));
    for (ObjectInfo& object : page.objects) object.key.erase(0, prefix_.size());
    for (std::string& folder : page.folders) folder.erase(0, prefix_.size());
    std::erase_if(page.objects, [](const ObjectInfo& object) { return !validate_key(object.key); });
    co_return page;
  }

  aio::Task<StoreResult<std::vector<FailedDelete>>> do_remove(std::span<const std::string> keys,
                                                              aio::CancelToken cancel) override {
    std::vector<FailedDelete> failed;
    for (const std::string& key : keys) {
      if (cancel.is_cancelled()) co_return store_failure(Fault::kCancelled, "cancelled");
      const auto removed = co_await aio::run_blocking(reactor_, [&] { return files_.remove(prefix_ + key); });
      if (!removed) failed.push_back({key, removed.error()});
    }
    co_return failed;
  }

  base::Random& random_;
  const ObjectFiles files_;
  const std::string prefix_;
  std::optional<base::MonoTime> next_sweep_;
};

}  // namespace

std::unique_ptr<ObjectStore> make_directory_store(aio::Reactor& reactor, base::Disk& disk,
                                                  base::Random& random, std::string directory,
                                                  std::string prefix) {
  return std::make_unique<DirectoryStore>(reactor, disk, random, std::move(directory), std::move(prefix));
}

}  // namespace penstock::objects
