// Replay of who may come in, do what, and how much: SCRAM credentials, ACLs, quotas.
#include <fmt/format.h>

#include "broker/metadata/image_builder.h"

namespace penstock::metadata {

base::Result<> ImageBuilder::apply(const kafka::AccessControlEntryRecord& record) {
  image_.acls_.add(record.id, security::read_acl(record, record.pattern_type));
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::RemoveAccessControlEntryRecord& record) {
  image_.acls_.remove(record.id);
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::UserScramCredentialRecord& record) {
  const auto mechanism = read_mechanism(record.mechanism);
  if (!mechanism)
    return base::fail(base::Errc::kCorrupt, fmt::format("unknown SCRAM mechanism {}", record.mechanism));
  ScramUsers& users = image_.scram_users_;
  if (users.find(record.name) == nullptr) users.set(record.name, {});
  (*users.find_for_change(record.name))[*mechanism] = {record.salt, record.stored_key, record.server_key,
                                                       record.iterations};
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::RemoveUserScramCredentialRecord& record) {
  auto* credentials = image_.scram_users_.find_for_change(record.name);
  if (credentials == nullptr) return {};
  credentials->erase(kafka::ScramMechanism{record.mechanism});
  if (credentials->empty()) image_.scram_users_.erase(record.name);
  return {};
}

base::Result<> ImageBuilder::apply(const kafka::ClientQuotaRecord& record) {
  const auto entity = security::read_entity(record.entity);
  if (!entity)
    return base::fail(base::Errc::kCorrupt, "invalid quota entity: expected a user, client-id or ip");
  security::QuotaTable& table = base::make_unique_for_change(image_.quotas_);
  if (record.remove) {
    table.erase(*entity, record.key);
  } else {
    table.set(*entity, record.key, record.value);
  }
  return {};
}

}  // namespace penstock::metadata
