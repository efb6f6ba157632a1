#include "operator/local/garbage.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/log.h"

namespace penstock::local {

namespace {

constexpr base::Logger garbage_log("garbage");

const Json& owners_of(const Json& object) { return kube::list_at(object, "/metadata/ownerReferences"); }

}  // namespace

GarbageCollector::~GarbageCollector() {
  if (subscription_ != 0) objects_.store().unsubscribe(subscription_);
}

void GarbageCollector::start() {
  for (const auto& [key, object] : objects_.store().objects()) add(key, *object);
  subscription_ = objects_.store().subscribe([this](const Change& change) { note(change); });
}

void GarbageCollector::add(const ObjectKey& key, const Json& object) {
  uids_.insert(uid_of(object));
  for (const Json& owner : owners_of(object)) dependents_[text_at(owner, "/uid")].insert(key);
  suspects_.insert(key);
}

void GarbageCollector::note(const Change& change) {
  if (change.previous) {
    for (const Json& owner : owners_of(*change.previous)) {
      const auto found = dependents_.find(text_at(owner, "/uid"));
      if (found == dependents_.end()) continue;
      found->second.erase(change.key);
      if (found->second.empty()) dependents_.erase(found);
    }
    uids_.erase(uid_of(*change.previous));
  }
  if (change.type != ChangeType::kDeleted) return add(change.key, *change.object);
  suspects_.erase(change.key);
  if (const auto found = dependents_.find(uid_of(*change.object)); found != dependents_.end())
    suspects_.insert(found->second.begin(), found->second.end());
  if (change.key.resource == "namespaces") suspect_namespace(change.key.name);
}

void GarbageCollector::suspect_namespace(const std::string& ns) {
  for (const auto& [key, object] : objects_.store().objects())
    if (key.ns == ns) suspects_.insert(key);
}

bool GarbageCollector::is_garbage(const ObjectKey& key, const Json& object) const {
  if (is_being_deleted(object)) return false;
  if (!key.ns.empty() && !objects_.store().get({"namespaces", "", key.ns})) return true;
  const Json& owners = owners_of(object);
  return !owners.empty() && std::none_of(owners.begin(), owners.end(), [this](const Json& owner) {
    return uids_.contains(text_at(owner, "/uid"));
  });
}

void GarbageCollector::collect() {
  for (const ObjectKey& key : std::exchange(suspects_, {})) {
    const ObjectPtr object = objects_.store().get(key);
    if (!object || !is_garbage(key, *object)) continue;
    const Kind* kind = objects_.kinds().find_resource(key.resource);
    if (kind == nullptr) {
      objects_.forget(key);  // Its definition is gone as well.
    } else if (const auto done = objects_.remove(*kind, key.ns, key.name, {}); !done) {
      garbage_log.warn("{}: {}", key.to_string(), done.error().what());
    }
  }
}

}  // namespace penstock::local
