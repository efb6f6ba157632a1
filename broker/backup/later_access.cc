#include "broker/backup/later_access.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/config_text.h"
#include "base/quantity_words.h"
#include "broker/backup/settings.h"
#include "kafka/revocation.h"

namespace penstock::backup {

namespace {

using AclRecord = kafka::AccessControlEntryRecord;
using CredentialRecord = kafka::UserScramCredentialRecord;

constexpr std::int8_t kDenyPermission = 2;
constexpr std::int8_t kAllowPermission = 3;

auto binding_of(const AclRecord& acl) {
  return std::tuple(acl.resource_type, acl.resource_name, acl.pattern_type, acl.principal, acl.host,
                    acl.operation, acl.permission_type);
}
using Binding = decltype(binding_of(AclRecord()));

base::Result<std::set<std::string>> random_ids_of(const Contents& contents) {
  std::set<std::string> ids;
  for (const TopicEntry& topic : contents.topics) ids.insert(topic.id);
  TRY_ASSIGN(const metadata::Records settings, decode_settings(contents.settings));
  for (const metadata::Record& record : settings) {
    if (const auto* acl = std::get_if<AclRecord>(&record)) ids.insert(acl->id.to_string());
    if (const auto* user = std::get_if<CredentialRecord>(&record)) ids.emplace(base::as_text(user->salt));
  }
  return ids;
}

std::string access_folder_of(std::string_view cluster_id) {
  return fmt::format("{}{}/", kAccessFolder, digest_of(base::as_bytes(cluster_id)));
}

// This is an access record or the metadata of a later backup.
struct LaterState {
  std::int64_t time_ms = 0;
  std::string folder;
  ObjectRef object;
};

// Returns them newest first. An unreadable manifest does not say whose backup it is.
aio::Task<base::Result<std::vector<LaterState>>> list_later_states(Bucket& bucket, const Manifest& restored) {
  std::vector<LaterState> states;
  CO_TRY_ASSIGN(const auto records, co_await list_access_records(bucket, restored.cluster_id));
  for (const AccessRecord& record : records) states.push_back({record.time_ms, "", record.object});
  CO_TRY_ASSIGN(const auto backups, co_await list_backups(bucket));
  for (const Manifest& backup : backups) {
    if (backup.cluster_id == restored.cluster_id)
      states.push_back({backup.time_ms, std::string(kMetadataFolder), backup.metadata});
  }
  std::erase_if(states, [&](const LaterState& state) { return state.time_ms <= restored.time_ms; });
  std::ranges::sort(states, std::greater(), &LaterState::time_ms);
  co_return states;
}

// ERRORS: kCorrupt, kUnsupported also if the state may be that of another cluster, and those of the bucket.
aio::Task<base::Result<metadata::Records>> read_later_state(Bucket& bucket, LaterState state,
                                                            const Contents& restored) {
  CO_TRY_ASSIGN(const base::Bytes content, co_await bucket.read(state.folder, state.object));
  CO_TRY_ASSIGN(const Contents later, decode_contents(content));
  CO_TRY_ASSIGN(const bool is_same, is_same_cluster(restored, later));
  if (!is_same) {
    co_return base::fail(base::Errc::kUnsupported,
                         "the source later had none of the backup's topics, users or ACLs, so it may have "
                         "been formatted again");
  }
  co_return decode_settings(later.settings);
}

// With allow.everyone.if.no.acl.found, a resource that lost its last ACL would be open to everyone. A denial
// that matches no client keeps it closed.
void keep_resources_closed(const AccessChanges& changes, metadata::Records& settings) {
  for (const AclRecord& grant : changes.deleted_grants) {
    AclRecord placeholder = grant;
    placeholder.principal = "Deleted:" + grant.principal;
    placeholder.permission_type = kDenyPermission;
    settings.emplace_back(std::move(placeholder));
  }
}

void account_for_access(const AccessChanges& changes, Progress& progress) {
  using account::State;
  if (!changes.deleted_users.empty()) {
    progress.record(State::kOmitted, "Users",
                    fmt::format("The source deleted these users after the backup: {}.",
                                base::some_of(changes.deleted_users)));
  }
  if (changes.changed_credentials > 0) {
    progress.record(State::kIncluded, "Users",
                    fmt::format("The source changed {} after the backup. The restore takes the new values.",
                                base::counted(changes.changed_credentials, "SCRAM credential")));
  }
  if (!changes.deleted_grants.empty()) {
    progress.record(State::kOmitted, "Acls",
                    fmt::format("The source deleted {} after the backup.",
                                base::counted(std::ssize(changes.deleted_grants), "Allow ACL")));
  }
  if (changes.added_denials > 0) {
    progress.record(State::kIncluded, "Acls",
                    fmt::format("The source added {} after the backup, including revocations.",
                                base::counted(changes.added_denials, "Deny ACL")));
  }
}

}  // namespace

bool is_access_setting(const metadata::Record& record) {
  return std::holds_alternative<AclRecord>(record) || std::holds_alternative<CredentialRecord>(record);
}

base::Result<bool> is_same_cluster(const Contents& first, const Contents& second) {
  TRY_ASSIGN(const auto first_ids, random_ids_of(first));
  TRY_ASSIGN(const auto second_ids, random_ids_of(second));
  return std::ranges::any_of(first_ids, [&](const std::string& id) { return second_ids.contains(id); });
}

AccessChanges apply_later_access(const metadata::Records& later, metadata::Records& settings) {
  std::map<Binding, const AclRecord*> acls;
  std::map<std::string, std::vector<const CredentialRecord*>> users;
  for (const metadata::Record& record : later) {
    if (const auto* acl = std::get_if<AclRecord>(&record)) acls[binding_of(*acl)] = acl;
    if (const auto* user = std::get_if<CredentialRecord>(&record)) users[user->name].push_back(user);
  }
  AccessChanges changes;
  std::map<std::string, std::set<base::Bytes>> salts;
  std::erase_if(settings, [&](const metadata::Record& record) {
    if (const auto* user = std::get_if<CredentialRecord>(&record)) {
      salts[user->name].emplace(user->salt.begin(), user->salt.end());
      return true;
    }
    const auto* acl = std::get_if<AclRecord>(&record);
    if (acl == nullptr || acls.erase(binding_of(*acl)) > 0) return false;
    if (acl->permission_type == kAllowPermission) {
      changes.deleted_grants.push_back(*acl);
      return true;
    }
    // The operator moves a revocation when its user is restored.
    return kafka::Revocation::from_acl(acl->principal, acl->resource_name).has_value();
  });
  // A rotation may also have changed the mechanism.
  for (const auto& [name, former] : salts) {
    if (users[name].empty()) changes.deleted_users.push_back(name);
    for (const CredentialRecord* user : users[name]) {
      if (!former.contains(base::Bytes(user->salt.begin(), user->salt.end()))) ++changes.changed_credentials;
      settings.emplace_back(*user);
    }
  }
  for (const auto& [binding, acl] : acls) {
    if (acl->permission_type == kAllowPermission) continue;
    settings.emplace_back(*acl);
    ++changes.added_denials;
  }
  return changes;
}

std::string access_record_key(std::string_view cluster_id, std::string_view id, base::ByteSpan content) {
  return fmt::format("{}{}-{}", access_folder_of(cluster_id), id, digest_of(content));
}

aio::Task<base::Result<std::vector<AccessRecord>>> list_access_records(Bucket& bucket,
                                                                       std::string cluster_id) {
  const std::string folder = access_folder_of(cluster_id);
  CO_TRY_ASSIGN(const auto objects, co_await bucket.list(folder));
  std::vector<AccessRecord> records;
  for (const objects::ObjectInfo& object : objects) {
    AccessRecord& record = records.emplace_back(folder + object.key);
    std::from_chars(object.key.data(), object.key.data() + object.key.size(), record.time_ms);
    record.object = {record.key, object.size_bytes, object.key.substr(object.key.rfind('-') + 1)};
  }
  co_return records;
}

aio::Task<base::Result<metadata::Records>> read_settings_to_restore(JobContext& job, const Manifest& manifest,
                                                                    const Contents& contents) {
  CO_TRY_ASSIGN(metadata::Records settings, decode_settings(contents.settings));
  CO_TRY_ASSIGN(const auto states, co_await list_later_states(job.bucket, manifest));
  for (const LaterState& state : states) {
    const auto later = co_await read_later_state(job.bucket, state, contents);
    if (later) {
      const AccessChanges changes = apply_later_access(*later, settings);
      base::Properties configs = job.configs.broker_properties(*job.cluster.image());
      if (base::parse_config_boolean(configs["allow.everyone.if.no.acl.found"]) == true)
        keep_resources_closed(changes, settings);
      account_for_access(changes, job.progress);
      break;
    }
    const base::Errc code = later.error().code();
    if (code != base::Errc::kCorrupt && code != base::Errc::kUnsupported) co_return base::fail(later.error());
    if (std::ranges::none_of(settings, is_access_setting)) continue;
    job.progress.record(account::State::kUnknown, "Users",
                        "Users and ACLs that the source deleted after the backup may have access again: " +
                            later.error().what());
  }
  co_return settings;
}

}  // namespace penstock::backup
