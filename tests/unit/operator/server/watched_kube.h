// FakeKube with watches: changes are told after kWatchDelay.
//
// Threads: one reactor.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/aio/sleep.h"
#include "tests/support/fake_kube.h"

namespace penstock::testing {

class WatchedKube final : public kube::KubeClient {
 public:
  static constexpr base::Duration kWatchDelay = base::milliseconds(10);

  WatchedKube(aio::Reactor& reactor, FakeKube& kube) : reactor_(reactor), kube_(kube) {}

  aio::Task<base::Result<kube::Json>> get(kube::Kind kind, std::string ns, std::string name) override {
    if (kind == kube::kPodKind && pod_error) co_return base::fail(*pod_error, "no pod");
    co_return co_await kube_.get(kind, std::move(ns), std::move(name));
  }
  aio::Task<base::Result<kube::Json>> list(kube::Kind kind, kube::Selection selection) override {
    if (are_lists_failing) co_return base::fail(base::Errc::kUnavailable, "no lists");
    co_return co_await kube_.list(kind, std::move(selection));
  }
  aio::Task<base::Result<std::string>> list_pages(kube::Kind kind, kube::Selection selection,
                                                  kube::PageCallback callback) override {
    if (are_lists_failing) co_return base::fail(base::Errc::kUnavailable, "no lists");
    if (kind == kube::kKafkaUserKind && users_error) co_return base::fail(*users_error, "no kafkausers");
    if (kind == kube::kKafkaBackupKind && backups_error)
      co_return base::fail(*backups_error, "no kafkabackups");
    co_return co_await kube_.list_pages(kind, std::move(selection), std::move(callback));
  }
  aio::Task<base::Result<>> watch(kube::Kind kind, kube::Selection, std::string, kube::WatchCallback callback,
                                  aio::CancelToken cancel) override {
    std::map<std::string, kube::Json> seen = objects(kind);
    int version = kube_.version();
    const int restarts = server_restarts;
    while (co_await aio::sleep_for(reactor_, kWatchDelay, cancel)) {
      if (restarts != server_restarts) co_return base::Result<>();
      if (std::exchange(version, kube_.version()) == kube_.version()) continue;
      std::map<std::string, kube::Json> now = objects(kind);
      for (const auto& [key, object] : now) {
        const auto before = seen.find(key);
        if (before == seen.end() || before->second != object)
          callback(kube::WatchEventType::kModified, object);
      }
      for (const auto& [key, object] : seen) {
        if (!now.contains(key)) callback(kube::WatchEventType::kDeleted, object);
      }
      seen = std::move(now);
    }
    co_return base::fail(base::Errc::kCancelled, "the watch is cancelled");
  }
  aio::Task<base::Result<kube::Json>> create(kube::Kind kind, kube::Json object) override {
    return kube_.create(kind, std::move(object));
  }
  aio::Task<base::Result<kube::Json>> apply(kube::Kind kind, kube::Json object,
                                            kube::ApplyOptions options) override {
    return kube_.apply(kind, std::move(object), std::move(options));
  }
  aio::Task<base::Result<kube::Json>> merge_patch(kube::Kind kind, std::string ns, std::string name,
                                                  kube::Json patch, std::string subresource) override {
    return kube_.merge_patch(kind, std::move(ns), std::move(name), std::move(patch), std::move(subresource));
  }
  aio::Task<base::Result<kube::Json>> dry_run_patch(kube::Kind kind, std::string ns, std::string name,
                                                    kube::Json patch, std::string subresource) override {
    return kube_.dry_run_patch(kind, std::move(ns), std::move(name), std::move(patch),
                               std::move(subresource));
  }
  aio::Task<base::Result<>> remove(kube::Kind kind, std::string ns, std::string name,
                                   kube::DeleteOptions options) override {
    return kube_.remove(kind, std::move(ns), std::move(name), std::move(options));
  }

  std::optional<base::Errc> users_error;    // What a list of KafkaUsers gets.
  std::optional<base::Errc> pod_error;      // The result of getting a pod.
  std::optional<base::Errc> backups_error;  // The result of listing KafkaBackups.
  bool are_lists_failing = false;
  int server_restarts = 0;  // Incrementing it ends every watch without an error.

 private:
  std::map<std::string, kube::Json> objects(kube::Kind kind) const {
    std::map<std::string, kube::Json> found;
    for (kube::Json& object : kube_.all(kind)) {
      std::string key = kube::read_meta(object).key();
      found.emplace(std::move(key), std::move(object));
    }
    return found;
  }

  aio::Reactor& reactor_;
  FakeKube& kube_;
};

}  // namespace penstock::testing
