#include "broker/backup/access_recorder.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "base/aio/sleep.h"
#include "broker/backup/cluster_state.h"
#include "broker/backup/later_access.h"
#include "broker/backup/logger.h"
#include "broker/backup/settings.h"
#include "kafka/backup/lock.h"

namespace penstock::backup {

namespace {

constexpr base::Duration kAccessCheckInterval = base::seconds(2);
constexpr base::Duration kAccessRetryInterval = base::seconds(30);
constexpr base::Duration kLastRecordTimeout = base::seconds(3);
constexpr std::size_t kSupersededRecordsMax = 8;
// The topics' IDs only identify the cluster.
constexpr std::size_t kIdentifyingTopicsMax = 1'000;

// It changes whenever an ACL or a credential does.
using AccessVersion = std::pair<std::uint64_t, std::size_t>;

AccessVersion access_version_of(const metadata::MetadataImage& image) {
  std::size_t credentials = 0;
  image.scram_users().for_each([&](const std::string& name, const auto& mechanisms) {
    for (const auto& [mechanism, credential] : mechanisms)
      credentials += std::hash<std::string>()(name + std::string(base::as_text(credential.stored_key)));
  });
  return {image.acls().version(), credentials};
}

bool has_access_settings(const metadata::MetadataImage& image) {
  return image.acls().size() > 0 || !image.scram_users().empty();
}

bool is_first_unfenced(const metadata::MetadataImage& image, kafka::NodeId self) {
  const auto& brokers = image.brokers();
  const auto first =
      std::ranges::find_if(brokers, [](const auto& entry) { return !entry.second->is_fenced; });
  return first != brokers.end() && first->first == self;
}

base::Result<Contents> capture_access(const metadata::MetadataImage& image) {
  Contents contents;
  TRY_ASSIGN(contents.settings, capture_settings(image, is_access_setting));
  for (const TopicPtr& topic : user_topics(image)) {
    if (contents.topics.size() == kIdentifyingTopicsMax) break;
    contents.topics.push_back({.name = topic->name, .id = topic->id.to_string()});
  }
  return contents;
}

// A backup that is running may already have taken its cut. Its mark goes only after its manifest is written.
aio::Task<base::Result<bool>> has_any_backup(Bucket& bucket) {
  for (const std::string_view folder : {kUnfinishedFolder, kManifestFolder}) {
    CO_TRY_ASSIGN(const auto objects, co_await bucket.list(std::string(folder)));
    if (!objects.empty()) co_return true;
  }
  co_return false;
}

}  // namespace

aio::Task<> AccessRecorder::run(aio::CancelToken cancel) {
  std::optional<AccessVersion> recorded;
  bool has_had_access = false;
  bool is_failing = false;
  bool is_recorder = false;
  do {
    const metadata::ImagePtr image = links_.image();
    has_had_access |= has_access_settings(*image);
    is_recorder = is_first_unfenced(*image, links_.self());
    if (!is_recorder) {
      recorded.reset();
      continue;
    }
    const AccessVersion version = access_version_of(*image);
    if (!has_had_access || version == recorded) continue;
    const base::Result<> written = co_await record(image, cancel);
    if (written) recorded = version;
    if (!written && !is_failing && !cancel.is_cancelled()) {
      logger.warn("Failed to record the users and ACLs beside the backups; will retry: {}",
                  written.error().what());
    }
    is_failing = !written;
  } while (
      co_await aio::sleep_for(reactor_, is_failing ? kAccessRetryInterval : kAccessCheckInterval, cancel));
  // The whole cluster may be stopping, and then no other broker records the last changes.
  const metadata::ImagePtr image = links_.image();
  if (is_recorder && (has_had_access || has_access_settings(*image)) && access_version_of(*image) != recorded)
    co_await record_before_stop(image);
}

aio::Task<> AccessRecorder::record_before_stop(metadata::ImagePtr image) {
  aio::CancelSource deadline;
  const aio::TimerId timer = reactor_.call_after(kLastRecordTimeout, [&deadline] { deadline.cancel(); });
  const base::Result<> written = co_await record(std::move(image), deadline.token());
  reactor_.cancel(timer);
  if (!written) {
    logger.warn("Failed to record the users and ACLs beside the backups before stopping: {}",
                written.error().what());
  }
}

aio::Task<base::Result<>> AccessRecorder::record(metadata::ImagePtr image, aio::CancelToken cancel) {
  const std::string id = new_id(reactor_.wall_ms(), random_);
  Bucket bucket(reactor_, store_, {.cancel = std::move(cancel)});
  CO_TRY_ASSIGN(const bool is_needed, co_await has_any_backup(bucket));
  if (!is_needed) co_return base::Result<>{};
  CO_TRY_ASSIGN(const Contents current,
                co_await aio::run_blocking(reactor_, [&] { return capture_access(*image); }));
  CO_TRY_ASSIGN(const auto earlier, co_await list_access_records(bucket, cluster_id_));
  const base::Bytes content = encode_contents(current);
  CO_TRY(co_await bucket.put(access_record_key(cluster_id_, id, content), content));
  std::vector<std::string> superseded;
  for (const AccessRecord& record : earlier | std::views::reverse | std::views::take(kSupersededRecordsMax)) {
    const auto stored = co_await bucket.read("", record.object);
    const auto contents = stored ? decode_contents(*stored) : base::fail(stored.error());
    if (contents && (*contents == current || is_same_cluster(*contents, current).value_or(false)))
      superseded.push_back(record.key);
  }
  // A bucket may protect its objects from deletion. A restore reads the newest record.
  std::ignore = co_await bucket.remove_unprotected(std::move(superseded));
  co_return base::Result<>{};
}

}  // namespace penstock::backup
