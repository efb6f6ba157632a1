// The settings of a cluster in a backup: ACLs, SCRAM credentials, quotas, and the configs that are not a
// topic's. A restore keeps what the new cluster already has, such as the credentials of its own brokers.
//
// Threads: capture_settings() and decode_settings() on any, and the others on the client's reactor.
#pragma once

#include <string>
#include <vector>

#include "broker/backup/cluster_state.h"
#include "broker/backup/job_context.h"
#include "broker/metadata/records.h"
#include "kafka/backup/repository.h"

namespace penstock::backup {

bool is_setting(const metadata::Record& record);
base::Result<std::vector<std::string>> capture_settings(
    const metadata::MetadataImage& image, bool (*is_selected)(const metadata::Record&) = is_setting);
// ERRORS: kCorrupt, kUnsupported.
base::Result<metadata::Records> decode_settings(const std::vector<std::string>& settings);

// Removes the ACLs and the SCRAM credentials if this cluster does not enforce ACLs, because their users would
// get full access. It reports that in the account.
void withhold_unenforced_access(JobContext& job, metadata::Records& settings);
// Accounts for the settings that a restore of the whole cluster would carry over, and changes nothing.
void account_for_settings(ClusterClient& cluster, const metadata::Records& settings, Progress& progress);

// A config that this cluster rejects becomes an entry of the account.
aio::Task<base::Result<>> restore_configs(ClusterClient& cluster, const metadata::Records& settings,
                                          Progress& progress);
// Every new cluster has a cluster-wide min.insync.replicas, which is 1 unless the user chose one. Call this
// after the topics are created, so that they keep the source's value if an operator resets the cluster's.
aio::Task<base::Result<>> restore_min_isr(ClusterClient& cluster, const metadata::Records& settings,
                                          Progress& progress);
// Call it last, because quotas and ACLs may also apply to the restore's own requests.
aio::Task<base::Result<>> restore_access(ClusterClient& cluster, const metadata::Records& settings);

}  // namespace penstock::backup
