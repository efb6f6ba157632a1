#include "operator/local/housekeeping.h"

#include <algorithm>
#include <filesystem>

#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "base/disk.h"
#include "base/log.h"

namespace penstock::local {

namespace {

constexpr base::Logger housekeeping_log("housekeeping");
constexpr const char* kClaimFinalizer = "kubernetes.io/pvc-protection";
constexpr const char* kClaimResource = "persistentvolumeclaims";
constexpr base::Duration kDeletionRetryDelay = base::seconds(10);

bool is_used(const Store& store, const std::string& ns, const std::string& claim) {
  for (const ObjectPtr& pod : store.list("pods", ns)) {
    const Json& volumes = value_at(*pod, "/spec/volumes");
    if (!volumes.is_array() || !has_started(*pod)) continue;
    for (const Json& volume : volumes)
      if (text_at(volume, "/persistentVolumeClaim/claimName") == claim) return true;
  }
  return false;
}

WriteOptions quiet(std::string subresource = {}) {
  WriteOptions options;
  options.tracks_fields = false;
  options.subresource = std::move(subresource);
  return options;
}

void bind_claim(Objects& objects, const Kind& kind, const HostPaths& paths, const Json& claim) {
  const std::string ns = namespace_of(claim);
  const std::string name = name_of(claim);
  std::error_code failed;
  std::filesystem::create_directories(paths.volume_of(ns, name), failed);
  if (failed)
    return housekeeping_log.warn("Failed to create the directory of PVC {}/{}: {}", ns, name,
                                 failed.message());
  Json changed = claim;
  if (!kube::has_finalizer(claim, kClaimFinalizer))
    changed["metadata"]["finalizers"].push_back(kClaimFinalizer);
  changed["spec"]["volumeName"] = "local-" + uid_of(claim);
  const auto bound = objects.update(kind, ns, name, std::move(changed), quiet());
  if (!bound) return housekeeping_log.warn("Failed to bind PVC {}/{}: {}", ns, name, bound.error().what());
  Json with_status = **bound;
  with_status["status"]["phase"] = "Bound";
  with_status["status"]["accessModes"] = value_at(claim, "/spec/accessModes");
  with_status["status"]["capacity"]["storage"] = value_at(claim, "/spec/resources/requests/storage");
  const auto reported = objects.update(kind, ns, name, std::move(with_status), quiet("status"));
  if (!reported)
    housekeeping_log.warn("Failed to update the status of PVC {}/{}: {}", ns, name, reported.error().what());
}

// A directory has no size limit, so an expansion is complete as soon as it is requested.
void expand_claim(Objects& objects, const Kind& kind, const Json& claim) {
  const Json& request = value_at(claim, "/spec/resources/requests/storage");
  if (value_at(claim, "/status/capacity/storage") == request) return;
  Json changed = claim;
  changed["status"]["capacity"]["storage"] = request;
  const auto done =
      objects.update(kind, namespace_of(claim), name_of(claim), std::move(changed), quiet("status"));
  if (!done)
    housekeeping_log.warn("Failed to update the capacity of PVC {}/{}: {}", namespace_of(claim),
                          name_of(claim), done.error().what());
}

void remove_claim_finalizer(Objects& objects, const Kind& kind, const Json& claim) {
  const std::string ns = namespace_of(claim);
  const std::string name = name_of(claim);
  Json changed = claim;
  std::erase_if(changed["metadata"]["finalizers"].get_ref<Json::array_t&>(),
                [](const Json& finalizer) { return finalizer == kClaimFinalizer; });
  const auto done = objects.update(kind, ns, name, std::move(changed), quiet());
  if (!done)
    housekeeping_log.warn("Failed to remove the finalizer of PVC {}/{}: {}", ns, name, done.error().what());
}

}  // namespace

void Claims::reconcile() {
  const Kind* kind = objects_.kinds().find_resource(kClaimResource);
  for (const ObjectPtr& claim : objects_.store().list(kClaimResource, "")) {
    const ObjectKey key{kClaimResource, namespace_of(*claim), name_of(*claim)};
    if (std::ranges::count(releases_, key, &Release::key) > 0) continue;
    if (is_being_deleted(*claim)) {
      if (kube::has_finalizer(*claim, kClaimFinalizer) && !is_used(objects_.store(), key.ns, key.name))
        releases_.push_back({key, uid_of(*claim)});
    } else if (!kube::has_finalizer(*claim, kClaimFinalizer) || text_at(*claim, "/status/phase") != "Bound") {
      bind_claim(objects_, *kind, paths_, *claim);
    } else {
      expand_claim(objects_, *kind, *claim);
    }
  }
  if (!is_deleting_ && !releases_.empty()) aio::spawn(gate_, "PVC deletion", release_first());
}

aio::Task<> Claims::stop() {
  stopping_.cancel();
  co_await gate_.close();
}

aio::Task<> Claims::release_first() {
  const ObjectKey key = releases_.front().key;
  const std::string uid = releases_.front().uid;
  is_deleting_ = true;
  auto remove = [directory = paths_.volume_of(key.ns, key.name)] {
    return base::PosixDisk().remove_all(directory);
  };
  const base::Result<> removed = co_await aio::run_blocking(reactor_, std::move(remove));
  if (stopping_.is_cancelled()) co_return;
  if (!removed) {
    housekeeping_log.warn("Failed to delete the directory of PVC {}/{}; retrying: {}", key.ns, key.name,
                          removed.error().what());
    if (!co_await aio::sleep_for(reactor_, kDeletionRetryDelay, stopping_.token())) co_return;
    releases_.push_back({key, uid});
  } else if (const ObjectPtr claim = objects_.store().get(key); claim && uid_of(*claim) == uid) {
    // Otherwise the user has removed the finalizer meanwhile, and this is a new PVC.
    remove_claim_finalizer(objects_, *objects_.kinds().find_resource(kClaimResource), *claim);
  }
  releases_.pop_front();
  is_deleting_ = false;
  reconcile();
}

void trim_events(Objects& objects) {
  constexpr std::size_t kKept = kEventsMax - kEventsMax / 10;
  const std::vector<ObjectPtr> events = objects.store().list("events", "");
  if (events.size() <= kEventsMax) return;
  std::vector<std::pair<std::string, ObjectKey>> by_age;
  for (const ObjectPtr& event : events)
    by_age.emplace_back(text_at(*event, "/lastTimestamp"),
                        ObjectKey{"events", namespace_of(*event), name_of(*event)});
  std::sort(by_age.begin(), by_age.end());
  by_age.resize(by_age.size() - kKept);
  for (const auto& [time, key] : by_age) objects.forget(key);
}

}  // namespace penstock::local
