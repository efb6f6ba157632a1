// Lists, verifies and deletes the backups in a bucket. None of this needs a cluster.
//
//   Bucket bucket(reactor, store, {});
//   auto backups = co_await list_backups(bucket);
//
// Threads: the bucket's reactor. The arguments outlive the calls.
// Errors: kNotFound if there is no such backup, kInvalidArgument for its name, kConflict, and those of
// Bucket.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/random.h"
#include "kafka/account/account.h"
#include "kafka/backup/bucket.h"
#include "kafka/backup/manifest.h"

namespace penstock::backup {

// The running work updates this, and others on the same reactor may read it.
struct Progress {
  std::string step{};
  std::int64_t partitions_done = 0;
  std::int64_t partitions_total = 0;
  std::int64_t bytes_done = 0;
  std::int64_t bytes_total = 0;  // It is zero if it is not known.
  std::vector<std::string> warnings{};
  account::Account account{};  // Only a restore has one.

  // Keeps the first 20 distinct warnings.
  void warn(std::string warning);
  // Adds an entry to the account. A gap is also a warning, which clients without accounts show.
  void record(account::State state, std::string item, std::string message);
};

struct PartitionPlace {
  std::size_t topic = 0;
  std::size_t partition = 0;
};
std::vector<PartitionPlace> partitions_of(const Contents& contents);

std::string manifest_key(const Manifest& manifest);

// Returns the backups, oldest first. An unreadable one has Manifest::error set.
aio::Task<base::Result<std::vector<Manifest>>> list_backups(Bucket& bucket);
// The result may have Manifest::error set.
aio::Task<base::Result<Manifest>> find_backup(Bucket& bucket, std::string name);
aio::Task<base::Result<Contents>> read_backup(Bucket& bucket, const Manifest& manifest);

// Reads every object of the backup. It writes only a mark beside each corrupt chunk or index.
aio::Task<base::Result<Manifest>> verify_backup(Bucket& bucket, std::string name, Progress& progress);

// Deletes the manifest, and then every object that no other backup needs. It succeeds if there is no such
// backup, so repeating it completes an interrupted deletion. It fails with kConflict while the backup is
// pinned or a restore holds it.
aio::Task<base::Result<>> delete_backup(Bucket& bucket, std::string name, base::Random& random,
                                        Progress& progress);

// Deletes the objects that failed backups and interrupted deletions have left, if there were any.
aio::Task<base::Result<>> delete_leftovers(Bucket& bucket, base::Random& random, Progress& progress);

}  // namespace penstock::backup
