#include "tests/histories/history.h"

#include "kafka/restore_configs.h"
#include "tests/histories/model_mirrors.h"

namespace penstock::histories {
namespace {

constexpr int kRoundsMax = 200;
constexpr int kRemediesMax = 30;
constexpr std::int64_t kMinuteMs = 60'000;

bool is_waiting_for_time(const Json& resource) {
  return !kube::text_at(resource, "/status/job/retryTime").empty() || kube::is_being_deleted(resource) ||
         ready_reason(resource) == "Transitioning" || ready_reason(resource) == "Progressing" ||
         kube::text_at(resource, "/status/balancing/state") == "Rebalancing";
}

}  // namespace

History::History() {
  world_.brokers.backups.holds_jobs = true;
  world_.brokers.backups.do_work = [this](const Json& job) {
    ++world_.admin.changes;
    return jobs_.work(job);
  };
  advance(0);
}

void History::advance(std::int64_t ms) {
  world_.now_ms += ms;
  world_.kube.now = world_.kube.creation_time = kube::rfc3339(world_.now_ms);
}

void History::run_brokers() {
  world_.run_controllers();
  replicas_.advance();
  if (!world_.admin.brokers().empty()) {
    world_.brokers.backups.advance_jobs();
    run_mirrors(world_, model_);
  }
}

bool History::reconcile() {
  const auto changes = [this] {
    return world_.kube.version() + world_.kube.writes() + world_.admin.changes +
           std::ssize(world_.connect.writes);
  };
  const auto before = changes();
  repository_.sync();
  run_brokers();
  data_checks_.before_reconciles();
  write_checks_.before_reconciles();
  world_.pass();
  write_checks_.after_reconciles();
  settings_checks_.after_reconciles();
  data_checks_.after_reconciles();
  return changes() != before;
}

void History::settle() {
  replicas_.recover();
  for (int round = 0;; ++round) {
    require(round < kRoundsMax, "The operator does not settle. Its last write was: " +
                                    (world_.kube.log().empty() ? "" : world_.kube.log().back()));
    if (reconcile()) continue;
    if (world_.cluster().is_null() || std::ranges::none_of(live_resources(world_), is_waiting_for_time))
      break;
    advance(kMinuteMs);
  }
  data_checks_.on_settled();
  settings_checks_.on_settled();
  remedy_ = status_checks_.check(repository_);
}

// A new Kubernetes cluster has only the repository and the bucket.
void History::rebuild() {
  const auto erase_all = [this](const auto& kinds) {
    for (const kube::Kind kind : kinds) {
      for (Json& object : world_.kube.all(kind)) {
        object["metadata"].erase("finalizers");
        world_.kube.put(kind, object);
        world_.kube.erase(kind, "kafka", kube::name_of(object));
      }
    }
  };
  erase_all(reconcile::kViewedKinds);
  erase_all(reconcile::kOwnedKinds);
  model_.wipe();
  world_.connect.clusters.clear();
  world_.restart();
}

bool History::run_operator_step(const Words& step) {
  const std::string& verb = step.front();
  if (verb == "settle") {
    settle();
  } else if (verb == "reconcile") {
    for (int round = std::stoi(step.at(1)); round > 0; --round) reconcile();
  } else if (verb == "crash") {
    const int write = std::stoi(step.at(3));
    world_.die_at(write, step.at(2) == "Kubernetes" ? write : 0, step.at(1) == "after");
    for (int round = 0; round < kRoundsMax && !world_.kube.is_dead(); ++round) {
      if (!reconcile()) break;
    }
    world_.kube.heal();
    world_.admin.fail_after_changes(-1, false);
    world_.restart();
  } else {
    return false;
  }
  return true;
}

bool History::run_outside_change(const Words& step) {
  const std::string& verb = step.front();
  if (verb == "alter") {
    if (TopicState* topic = model_.find(step.at(1))) set_config(*topic, step.at(2), step.at(3));
  } else if (verb == "override") {
    world_.admin.broker_configs[std::stoi(step.at(1))][step.at(2)] = step.at(3);
  } else if (verb == "forget") {
    Json resource = world_.topic(step.at(1).c_str());
    if (resource.contains("status")) {
      resource["status"] = Json::object();
      world_.kube.put(kube::kKafkaTopicKind, std::move(resource));
    }
  } else {
    return replicas_.run(step);
  }
  settings_checks_.forget_owners();
  return true;
}

void History::run(const Words& step) {
  steps_.push_back(step);
  advance(1000);
  const std::string& verb = step.front();
  if (verb == "produce") {
    model_.produce();
  } else if (verb == "create") {
    model_.create(step.at(1), std::stoi(step.at(2)));
  } else if (verb == "delete") {
    model_.remove(step.at(1));
  } else if (verb == "recreate") {
    repository_.delete_live(step.at(1) == "all" ? "" : step.at(1));
  } else if (verb == "rebuild") {
    rebuild();
  } else if (verb == "wait") {
    // The brokers finish their jobs while the operator is down.
    run_brokers();
    run_brokers();
    advance(std::stoi(step.at(1)) * kMinuteMs);
  } else if (verb == "expect") {
    Json seen = observe();
    const Json& value =
        step.at(1).contains('/') ? seen["reasons"][step[1]] : seen["topics"][step[1]]["records"];
    require(value == step.at(2) || value.dump() == step[2], "Found " + value.dump());
  } else {
    require(run_operator_step(step) || run_outside_change(step) || repository_.commit(step),
            "Unknown step " + verb);
  }
  repository_.sync();
}

void History::repair() {
  run({"settle"});
  for (int count = 0; !remedy_.empty(); ++count) {
    require(count < kRemediesMax, "The remedies do not make all resources Ready");
    run(Words(remedy_));
    run({"settle"});
  }
  settings_checks_.at_end();
}

Json History::observe() {
  Json seen = {{"specs", repository_.specs()}, {"reasons", Json::object()}, {"topics", Json::object()}};
  for (const Json& resource : live_resources(world_))
    seen["reasons"][key_of(resource)] = ready_reason(resource);
  seen["settings"] = seen["pausedMirrors"] = Json::object();
  for (const auto& [name, state] : world_.admin.mirrors.mirrors)
    seen["pausedMirrors"][name] = state.phase() == mirror::kPaused;
  for (const auto& [name, topic] : world_.admin.topics) {
    seen["topics"][name] = {{"records", model_.records[topic.id]},
                            {"partitions", topic.partitions},
                            {"readOnly", !config_of(topic, kafka::kReadOnlyConfig).empty()},
                            {"held", !config_of(topic, kafka::kRetentionHoldConfig).empty()}};
    // The model's restores and mirrors do not copy settings.
    if (std::ranges::any_of(topic.configs,
                            [](const auto& config) { return kafka::is_restore_config(config.first); }))
      continue;
    if (topic.layout.empty()) continue;
    Json& settings = seen["settings"][name];
    for (const auto& partition : topic.layout) settings["replicas"].push_back(partition.replicas.size());
    for (const char* config : {"min.insync.replicas", "retention.ms"})
      settings[config] = config_of(topic, config);
  }
  return seen;
}

}  // namespace penstock::histories
