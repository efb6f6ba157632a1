// Converts backups and restores to the rows that the console lists. A row leaves out a job's progress, so it
// changes only when the state does.
//
// A backup has name, state, reason, timeMs, sizeBytes, uploadedBytes, topics, partitions, groups, pinned,
// verification and notes[]. A restore has name, backup, state, reason, timeMs, endMs, wholeCluster, topics[]
// (its targets) and notes[]. A field is absent if it is unknown. Only notes[] can name other topics, groups
// or users.
//
// Threads: pure functions. Errors: none. Bounds: a row has at most 12 notes of 500 bytes.
#pragma once

#include "operator/kube/object/object.h"

namespace penstock::resources {

// These take a KafkaBackup, a KafkaRestore, and status.restore of a KafkaCluster.
kube::Json row_of_backup_resource(const kube::Json& backup);
kube::Json row_of_restore_resource(const kube::Json& restore);
kube::Json row_of_cluster_restore(const kube::Json& status);

// These take a backup and a restore job of the admin API. See docs/reference/admin-api.md.
kube::Json row_of_stored_backup(const kube::Json& backup);
kube::Json row_of_restore_job(const kube::Json& job);

}  // namespace penstock::resources
