#include "operator/server/operator.h"

#include <algorithm>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "base/log.h"
#include "base/text.h"
#include "operator/api/kinds.h"
#include "operator/backup/backups.h"
#include "operator/controller/nodes.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/resources/backup/restore.h"
#include "operator/resources/desired/console.h"
#include "operator/server/backup_metrics.h"
#include "operator/server/balancing_metrics.h"
#include "operator/server/connect_metrics.h"
#include "operator/server/controllers.h"
#include "operator/server/disk_forecast_metrics.h"
#include "operator/server/fault_tolerance_metrics.h"
#include "operator/server/own_image.h"
#include "operator/server/pipeline.h"

namespace penstock::server {
namespace {

using base::Result;
using kube::Json;

constexpr base::Logger log("operator");
constexpr auto kResyncInterval = base::seconds(30);
constexpr auto kSyncPoll = base::milliseconds(20);
// How long a change of a topic behind our back may stand.
constexpr auto kDriftInterval = base::seconds(20);
// A cluster that does not respond must not delay the checks of the others.
constexpr reconcile::QueueLimits kDriftLimits{.passes = 512, .passes_of_group = 512};
constexpr auto kOwnImageRetryInterval = base::seconds(1);
constexpr reconcile::QueueLimits kClusterLimits{.passes = 64, .passes_of_group = 64};
// Each has the metadata of a whole cluster in memory.
constexpr reconcile::QueueLimits kExaminationLimits{.passes = 2, .passes_of_group = 2};
// Looks at a cluster's topics that fail in a row before each topic says so itself.
constexpr int kSilentLooks = 2;

// The cluster that a child object belongs to; empty for objects of others.
std::string cluster_of(const Json& object) { return kube::label_of(object, resources::kClusterLabel); }

void add_certificate_ends(const kube::ObjectCache& clusters, MetricsText& text) {
  text.family("penstock_certificate_expiration_timestamp_seconds", "gauge",
              "Expiration time of the certificate in each Secret that a KafkaCluster uses, in seconds since "
              "the Unix epoch.");
  for (const Json* cluster : clusters.all()) {
    const kube::ObjectMeta meta = kube::read_meta(*cluster);
    for (const auto& [secret, time] :
         kube::text_map(kube::object_at(*cluster, "/status/certificates/notAfter"))) {
      text.sample({{"namespace", meta.ns}, {"cluster", meta.name}, {"secret", secret}},
                  kube::parse_rfc3339(time).value_or(0) / 1000);
    }
  }
}

void add_hibernation(const kube::ObjectCache& clusters, MetricsText& text) {
  text.family("penstock_cluster_hibernated", "gauge",
              "1 if the KafkaCluster's spec.state is Hibernated, otherwise 0.");
  for (const Json* cluster : clusters.all()) {
    const kube::ObjectMeta meta = kube::read_meta(*cluster);
    text.sample({{"namespace", meta.ns}, {"cluster", meta.name}},
                kube::text_at(*cluster, "/spec/state") == "Hibernated" ? 1 : 0);
  }
}

}  // namespace

Operator::Operator(aio::Reactor& reactor, base::Random& random, kube::KubeClient& client,
                   reconcile::TopicAdmins& admins, reconcile::BrokerAdmin& brokers, OperatorOptions options,
                   reconcile::Checkups* checkups, reconcile::ConnectApi* connect)
    : reactor_(reactor),
      random_(random),
      client_(client),
      options_(std::move(options)),
      checkups_(checkups),
      deps_{client,   store_,       admins, brokers,        processes_,
            settled_, rebalancers_, random, options_.build, options_.namespaces,
            connect},
      deaths_(
          reactor, random, [this](std::string key) { return report_deaths(std::move(key)); }, kClusterLimits),
      examinations_(
          reactor, random, [this](std::string key) { return examine(std::move(key)); }, kExaminationLimits),
      drift_checks_(
          reactor, random, [this](std::string key) { return look_at_topics(std::move(key)); }, kDriftLimits) {
  for (const api::ResourceKind& resource : api::resource_kinds()) {
    ControllerRow row = controller_row(resource.kind);
    if (row.shares_controller_of) continue;
    if (row.kind == kube::kKafkaClusterKind) {
      row.spec.reconcile = [this](reconcile::Deps& deps, std::string ns, std::string name,
                                  std::int64_t wall_ms) {
        reconcile::Attention attention;
        if (checkups_ != nullptr) attention = checkups_->attention(store_.clusters.find(ns, name));
        return reconcile::reconcile_cluster(deps, std::move(ns), std::move(name), wall_ms,
                                            std::move(attention));
      };
    }
    controllers_.try_emplace(row.kind.kind, reactor, deps_, watches_, stopping_.token(), std::move(row.spec));
  }
}

reconcile::Controller& Operator::controller_of(kube::Kind kind) {
  return controllers_.at(controller_row(kind).shares_controller_of.value_or(kind).kind);
}

void Operator::start() {
  const std::string ours = std::string(resources::kManagedByLabel) + "=" + resources::kManagedByValue;
  for (const api::ResourceKind& row : api::resource_kinds())
    add_informers(row.kind, "", controller_row(row.kind).need);
  for (const kube::Kind kind :
       {kube::kStatefulSetKind, kube::kPodKind, kube::kServiceKind, kube::kConfigMapKind,
        kube::kServiceAccountKind, kube::kPersistentVolumeClaimKind, kube::kPodDisruptionBudgetKind}) {
    add_informers(kind, ours, reconcile::Watches::Need::kRequired);
  }
  // Optional: nothing waits for it, and it may be refused.
  store_.nodes.set_listener([this](const Json& node, bool) { on_node_change(kube::name_of(node)); });
  const kube::Selection all_nodes{.page_items = reconcile::kNodesPerPage};
  watches_.add(
      std::make_unique<kube::Informer>(reactor_, random_, client_, kube::kNodeKind, all_nodes, store_.nodes),
      reconcile::Watches::Need::kCurrent);
  if (!options_.own_pod.empty()) aio::spawn(gate_, "own image", learn_own_image());
  aio::spawn(gate_, "operator", run());
}

aio::Task<> Operator::learn_own_image() {
  const std::string& ns = options_.build.operator_namespace;
  own_image_problem_ = "the operator's image has not been read yet";
  for (;;) {
    const auto image = co_await read_own_image(client_, ns, options_.own_pod);
    if (image) {
      log.info("New clusters use image {}, which is the operator's own", *image);
      deps_.options.default_image = *image;
      own_image_problem_.clear();
      co_return;
    }
    const std::string problem =
        image.error().what() + ". Allow the operator to get pods in its namespace, or set --image.";
    if (std::exchange(own_image_problem_, problem) != problem)
      log.warn("Failed to read the operator's image from pod {}/{}: {}", ns, options_.own_pod, problem);
    if (!co_await aio::sleep_for(reactor_, kOwnImageRetryInterval, stopping_.token())) co_return;
  }
}

void Operator::add_informers(kube::Kind kind, const std::string& label_selector,
                             reconcile::Watches::Need need) {
  kube::ObjectSink& cache = store_.sink_of(kind);
  cache.set_listener([this, kind](const Json& object, bool is_deleted) {
    stalled_.observe(kind, object, is_deleted);
    on_change(kind, object);
  });
  const std::vector<std::string> all = {""};
  for (const std::string& ns : options_.namespaces.empty() ? all : options_.namespaces) {
    watches_.add(std::make_unique<kube::Informer>(reactor_, random_, client_, kind,
                                                  kube::Selection{ns, label_selector}, cache),
                 need);
  }
}

void Operator::stop_watching() {
  stopping_.cancel();
  watches_.cancel();
}

aio::Task<> Operator::stop() {
  co_await gate_.close();
  co_await watches_.stop();
  co_await examinations_.stop();
  co_await drift_checks_.stop();
  for (auto& [kind, controller] : controllers_) co_await controller.stop();
  co_await deaths_.stop();
}

aio::Task<> Operator::run() {
  while (!own_image_problem_.empty() || !watches_.has_listed_required()) {
    if (!co_await aio::sleep_for(reactor_, kSyncPoll, stopping_.token())) co_return;
  }
  is_synced_ = true;
  log.info("Watching {}: found {} KafkaClusters and {} KafkaTopics",
           options_.namespaces.empty() ? "all namespaces"
                                       : fmt::format("{}", fmt::join(options_.namespaces, ", ")),
           store_.clusters.size(), store_.topics.size());
  work_if_ready();
}

void Operator::lead() {
  is_leading_ = true;
  watches_.relist();
  work_if_ready();
}

void Operator::work_if_ready() {
  if (!is_synced_ || !is_leading_ || is_working_) return;
  is_working_ = true;
  aio::spawn(gate_, "resync", resync());
}

aio::Task<> Operator::resync() {
  for (const std::string& topic : store_.topics.names_with_key(""))
    controller_of(kube::kKafkaTopicKind).add(topic);
  for (const std::string& user : store_.users.names_with_key(""))
    controller_of(kube::kKafkaUserKind).add(user);
  for (const api::ResourceKind& row : api::dependent_kinds()) {
    if (controller_row(row.kind).trigger == ControllerRow::Trigger::kCustom) continue;
    for (const Json* resource : store_.of(row.kind).all()) add_resource(row.kind, *resource);
  }
  do {
    for (const Json* cluster : store_.clusters.all())
      add_cluster(kube::namespace_of(*cluster), kube::name_of(*cluster));
  } while (co_await aio::sleep_for(reactor_, kResyncInterval, stopping_.token()));
}

std::string Operator::why_not_ready() const {
  std::string why;
  if (!own_image_problem_.empty()) why = fmt::format("pod {}: {}\n", options_.own_pod, own_image_problem_);
  return why + watches_.problems();
}

void Operator::add_resource(kube::Kind kind, const Json& resource) {
  const bool is_by_cluster = controller_row(kind).trigger == ControllerRow::Trigger::kCluster;
  controller_of(kind).add(is_by_cluster ? api::referenced_cluster(resource) : kube::object_key(resource));
}

void Operator::add_dependents_of(const std::string& cluster_key, bool has_changed) {
  for (const api::ResourceKind& row : api::dependent_kinds()) {
    const ControllerRow::Trigger trigger = controller_row(row.kind).trigger;
    if (trigger == ControllerRow::Trigger::kCluster && store_.count_of(row.kind) > 0)
      controller_of(row.kind).add(cluster_key);
    if (trigger != ControllerRow::Trigger::kResource || !has_changed) continue;
    for (const Json* resource : store_.of(row.kind).all()) {
      if (api::referenced_cluster(*resource) == cluster_key) add_resource(row.kind, *resource);
    }
  }
}

void Operator::on_change(kube::Kind kind, const Json& object) {
  // Before all lists are there, what is missing cannot be told from what is not listed yet.
  if (!is_working_) return;
  const std::string ns = kube::read_meta(object).ns;
  if (kind == kube::kKafkaBackupKind) {
    add_resource(kind, object);
    // The cluster's status does not show a backup's progress.
    const bool is_progress = (reconcile::backup_state(object) == "Running" ||
                              kube::text_at(object, "/status/verification/state") == "Running") &&
                             store_.backups.find(ns, kube::name_of(object)).is_object();
    if (!is_progress) controller_of(kube::kKafkaClusterKind).add(api::referenced_cluster(object));
  } else if (kind == kube::kKafkaClusterKind) {
    add_cluster(ns, kube::name_of(object));
  } else if (api::find_kind(kind.kind) != nullptr) {
    add_resource(kind, object);
  } else if (const std::string name = cluster_of(object); !name.empty()) {
    add_cluster(ns, name);
  } else if (const std::string shown = kube::label_of(object, resources::kConsoleLabel); !shown.empty()) {
    controller_of(kube::kKafkaClusterKind).add(ns + "/" + shown);
  } else {
    for (const api::ResourceKind& row : api::dependent_kinds()) {
      const char* label = controller_row(row.kind).child_label;
      const std::string owner = label == nullptr ? "" : kube::label_of(object, label);
      if (!owner.empty()) controller_of(row.kind).add(ns + "/" + owner);
    }
  }
}

void Operator::on_node_change(const std::string& node) {
  if (!is_working_) return;
  for (const Json* pod : store_.pods.all()) {
    // An autoscaler adds a node for an unscheduled broker, which may need that node's address to start.
    if (kube::text_at(*pod, "/spec/nodeName", node) != node) continue;
    if (const std::string name = cluster_of(*pod); !name.empty())
      controller_of(kube::kKafkaClusterKind).add(kube::namespace_of(*pod) + "/" + name);
  }
}

Operator::News Operator::news_for_topics(const std::string& ns, const std::string& name) {
  const std::string key = ns + "/" + name;
  const Json& cluster = store_.clusters.find(ns, name);
  if (!cluster.is_object()) return seen_by_topics_.erase(key) > 0 ? News::kForAll : News::kNone;
  const kube::ObjectMeta meta = kube::read_meta(cluster);
  const SeenCluster now{fmt::format("{} {} {} {}", meta.uid, meta.generation, meta.is_deleting,
                                    resources::is_awaiting_restore(cluster)),
                        reconcile::ready_endpoints(deps_, ns, name)};
  const SeenCluster before = std::exchange(seen_by_topics_[key], now);
  if (now.resource != before.resource || now.endpoints.empty() != before.endpoints.empty())
    return News::kForAll;
  // One broker more or less is nothing to thousands of topics that are as they should be.
  return now.endpoints == before.endpoints ? News::kNone : News::kForWaiting;
}

void Operator::add_cluster(const std::string& ns, const std::string& name) {
  const std::string key = ns + "/" + name;
  deaths_.add(key);
  controller_of(kube::kKafkaClusterKind).add(key);
  if (checkups_ != nullptr) examinations_.add(key);
  const News news = news_for_topics(ns, name);
  add_users_of(ns, name, news);
  add_dependents_of(key, news != News::kNone);
  if (news == News::kNone) return;
  drift_checks_.add(key);
  add_topics_of(key, news);
}

void Operator::add_users_of(const std::string& ns, const std::string& name, News news) {
  const std::string key = ns + "/" + name;
  const Json& cluster = store_.clusters.find(ns, name);
  const std::string listeners = resources::content_hash(kube::list_at(cluster, "/status/listeners").dump());
  const bool is_same = std::exchange(seen_by_users_[key], listeners) == listeners;
  if (!cluster.is_object()) seen_by_users_.erase(key);
  if (is_same && news != News::kForAll) return;
  for (const std::string& user : store_.users.names_with_key(key + "/"))
    controller_of(kube::kKafkaUserKind).add(user);
}

void Operator::add_topics_of(const std::string& cluster_key, News news) {
  for (const std::string& topic : store_.topics.names_with_key(cluster_key + "/")) {
    if (news == News::kForWaiting && !settled_.topic_name_of(topic).empty()) continue;
    settled_.forget(topic);
    controller_of(kube::kKafkaTopicKind).add(topic);
  }
}

aio::Task<Result<reconcile::PassOutcome>> Operator::report_deaths(std::string key) {
  const std::size_t slash = key.find('/');
  return reconcile::reconcile_deaths(deps_, key.substr(0, slash), key.substr(slash + 1), reactor_.wall_ms());
}

aio::Task<Result<reconcile::PassOutcome>> Operator::examine(std::string key) {
  const std::size_t slash = key.find('/');
  // The brokers reject the requests of an examination until then.
  if (resources::is_awaiting_restore(store_.clusters.find(key.substr(0, slash), key.substr(slash + 1))))
    co_return reconcile::PassOutcome{};
  const auto outcome =
      co_await checkups_->check(deps_, key.substr(0, slash), key.substr(slash + 1), stopping_.token());
  if (outcome.has_news) controller_of(kube::kKafkaClusterKind).add(key);
  co_return reconcile::PassOutcome{outcome.next_in};
}

aio::Task<Result<reconcile::PassOutcome>> Operator::look_at_topics(std::string key) {
  const std::size_t slash = key.find('/');
  const std::string ns = key.substr(0, slash);
  const std::string name = key.substr(slash + 1);
  if (!store_.clusters.find(ns, name).is_object()) {
    silent_looks_.erase(key);
    settled_.forget_cluster(key);
    co_return reconcile::PassOutcome{};
  }
  const auto found = co_await reconcile::find_unsettled(deps_, ns, name);
  if (!found) {
    log.debug("Failed to check the topics of KafkaCluster {} for drift: {}", key, found.error().what());
    if (++silent_looks_[key] == kSilentLooks) add_topics_of(key, News::kForAll);
    co_return reconcile::PassOutcome{kDriftInterval};
  }
  silent_looks_.erase(key);
  for (const std::string& topic : *found) controller_of(kube::kKafkaTopicKind).add(topic);
  co_return reconcile::PassOutcome{kDriftInterval};
}

void Operator::add_metrics(MetricsText& text) const {
  text.family("controller_runtime_reconcile_total", "counter", "Reconciliations by controller and result.");
  for (const auto& [kind, controller] : controllers_) {
    text.sample({{"controller", base::to_lower(kind)}, {"result", "success"}}, controller.counts().successes);
    text.sample({{"controller", base::to_lower(kind)}, {"result", "requeue_after"}},
                controller.counts().requeues);
    text.sample({{"controller", base::to_lower(kind)}, {"result", "error"}}, controller.counts().errors);
  }
  text.family("controller_runtime_reconcile_errors_total", "counter",
              "Failed reconciliations by controller.");
  for (const auto& [kind, controller] : controllers_)
    text.sample({{"controller", base::to_lower(kind)}}, controller.counts().errors);
  text.family("penstock_operator_last_success_timestamp_seconds", "gauge",
              "Time of each controller's last successful reconciliation, in seconds since the Unix epoch, or "
              "0 if there was none.");
  for (const auto& [kind, controller] : controllers_)
    text.sample({{"controller", base::to_lower(kind)}}, controller.counts().last_success_ms / 1000);
  add_certificate_ends(store_.clusters, text);
  add_hibernation(store_.clusters, text);
  add_balancing_metrics(store_.clusters, text);
  add_fault_tolerance_metrics(store_.clusters, text);
  add_disk_forecast_metrics(store_.clusters, text);
  add_backup_metrics(store_.clusters, text);
  add_connect_metrics(store_, text);
  stalled_.add_metrics(text);
  text.family("workqueue_depth", "gauge", "Resources that are queued for reconciliation.");
  std::size_t depth = deaths_.depth() + drift_checks_.depth();
  for (const auto& [kind, controller] : controllers_) depth += controller.depth();
  text.sample({{"name", "penstock"}}, depth);
  text.family("penstock_operator_resources", "gauge", "Custom resources that the operator watches, by kind.");
  for (const api::ResourceKind& row : api::resource_kinds())
    text.sample({{"kind", row.kind.kind}}, store_.count_of(row.kind));
}

}  // namespace penstock::server
