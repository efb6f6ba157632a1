#include "operator/server/operator.h"

#include <algorithm>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "base/log.h"
#include "operator/backup/backups.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/mirror/mirrors.h"
#include "operator/resources/console.h"
#include "operator/resources/restore.h"
#include "operator/server/backup_metrics.h"
#include "operator/server/balancing_metrics.h"
#include "operator/server/own_image.h"
#include "operator/server/pipeline.h"

namespace penstock::server {
namespace {

using base::Result;
using kube::Json;

constexpr base::Logger log("operator");
constexpr auto kResyncInterval = base::seconds(30);
constexpr auto kSyncPoll = base::milliseconds(20);
constexpr auto kStalePoll = base::milliseconds(100);
constexpr auto kStaleErrorInterval = base::seconds(10);
// How long a change of a topic behind our back may stand.
constexpr auto kDriftInterval = base::seconds(20);
// Keys of clusters whose topics are to be looked at; those of resources are "NAMESPACE/NAME" alone.
constexpr std::string_view kDriftPrefix = "drift:";
// Topics mostly wait for answers, and what is asked at once is asked together.
constexpr reconcile::QueueLimits kTopicLimits{.passes = 512, .passes_of_group = 32};
// A group is the resources that ask for one principal: one after the other, the first gets it.
constexpr reconcile::QueueLimits kUserLimits{.passes = 64, .passes_of_group = 1};
constexpr auto kOwnImageRetryInterval = base::seconds(1);
constexpr auto kUserListPoll = base::seconds(1);
// Each may be 50 KB, with the names of all images that it has.
constexpr int kNodesPerPage = 50;
constexpr reconcile::QueueLimits kClusterLimits{.passes = 64, .passes_of_group = 64};
// Each has the metadata of a whole cluster in memory.
constexpr reconcile::QueueLimits kExaminationLimits{.passes = 2, .passes_of_group = 2};
// Looks at a cluster's topics that fail in a row before each topic says so itself.
constexpr int kSilentLooks = 2;

// The cluster that a child object belongs to; empty for objects of others.
std::string cluster_of(const Json& object) { return kube::label_of(object, resources::kClusterLabel); }

std::string cluster_key_of_backup(const Json& backup) {
  return kube::namespace_of(backup) + "/" + kube::text_at(backup, "/spec/clusterRef/name");
}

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
                   reconcile::Checkups* checkups)
    : reactor_(reactor),
      random_(random),
      client_(client),
      options_(std::move(options)),
      checkups_(checkups),
      deps_{client,   store_,       admins, brokers,        processes_,
            settled_, rebalancers_, random, options_.build, options_.namespaces},
      deaths_(
          reactor, random, [this](std::string key) { return report_deaths(std::move(key)); }, kClusterLimits),
      examinations_(
          reactor, random, [this](std::string key) { return examine(std::move(key)); }, kExaminationLimits),
      clusters_(
          reactor, random, [this](std::string key) { return reconcile(std::move(key), true); },
          kClusterLimits),
      topics_(
          reactor, random,
          [this](std::string key) {
            return key.starts_with(kDriftPrefix) ? look_at_topics(key.substr(kDriftPrefix.size()))
                                                 : reconcile(std::move(key), false);
          },
          kTopicLimits, [this](const std::string& key) { return group_of_topic(key); }),
      users_(
          reactor, random, [this](std::string key) { return reconcile_user(std::move(key)); }, kUserLimits,
          [this](const std::string& key) { return store_.users.key_of(key); }),
      backups_(
          reactor, random, [this](std::string key) { return reconcile_backups(std::move(key)); },
          kClusterLimits),
      mirrors_(
          reactor, random, [this](std::string key) { return reconcile_mirror(std::move(key)); },
          kClusterLimits) {}

std::string Operator::group_of_topic(const std::string& key) const {
  if (key.starts_with(kDriftPrefix)) return key.substr(kDriftPrefix.size());
  return reconcile::cluster_in(store_.topics.key_of(key));
}

void Operator::start() {
  const std::string ours = std::string(resources::kManagedByLabel) + "=" + resources::kManagedByValue;
  add_informers(informers_, kube::kKafkaClusterKind, "");
  add_informers(informers_, kube::kKafkaTopicKind, "");
  add_informers(user_informers_, kube::kKafkaUserKind, "");
  add_informers(backup_informers_, kube::kKafkaBackupKind, "");
  add_informers(restore_informers_, kube::kKafkaRestoreKind, "");
  add_informers(mirror_informers_, kube::kKafkaMirrorKind, "");
  for (const kube::Kind kind :
       {kube::kStatefulSetKind, kube::kPodKind, kube::kServiceKind, kube::kConfigMapKind,
        kube::kServiceAccountKind, kube::kPersistentVolumeClaimKind, kube::kPodDisruptionBudgetKind}) {
    add_informers(informers_, kind, ours);
  }
  // Optional: nothing waits for it, and it may be refused.
  store_.nodes.set_listener([this](const Json& node, bool) { on_node_change(kube::name_of(node)); });
  const kube::Selection all_nodes{.page_items = kNodesPerPage};
  nodes_ =
      std::make_unique<kube::Informer>(reactor_, random_, client_, kube::kNodeKind, all_nodes, store_.nodes);
  nodes_->start();
  if (!options_.own_pod.empty()) aio::spawn(gate_, "own image", learn_own_image());
  aio::spawn(gate_, "operator", run());
}

aio::Task<> Operator::learn_own_image() {
  const std::string& ns = options_.build.operator_namespace;
  own_image_problem_ = "the operator's image has not been read yet";
  for (bool is_refused = false;;) {
    const auto image = co_await read_own_image(client_, ns, options_.own_pod);
    if (image) {
      log.info("New clusters use image {}, which is the operator's own", *image);
      deps_.options.default_image = *image;
      own_image_problem_.clear();
      co_return;
    }
    // An installation with the RBAC of an earlier release must keep working, so a refusal does not block.
    const base::Errc code = image.error().code();
    if (!is_refused && (code == base::Errc::kPermissionDenied || code == base::Errc::kNotFound)) {
      is_refused = true;
      log.warn(
          "Failed to read the operator's image from pod {}/{}: {}. New clusters use {}. Allow the operator "
          "to get pods in its namespace, or set --image.",
          ns, options_.own_pod, image.error().what(), options_.build.default_image);
    }
    own_image_problem_ = is_refused ? "" : image.error().what();
    const base::Duration pause = is_refused ? kResyncInterval : kOwnImageRetryInterval;
    if (!co_await aio::sleep_for(reactor_, pause, stopping_.token())) co_return;
  }
}

void Operator::add_informers(Informers& informers, kube::Kind kind, const std::string& label_selector) {
  kube::ObjectSink& cache = store_.sink_of(kind);
  cache.set_listener([this, kind](const Json& object, bool) { on_change(kind, object); });
  const std::vector<std::string> all = {""};
  for (const std::string& ns : options_.namespaces.empty() ? all : options_.namespaces) {
    informers.push_back(std::make_unique<kube::Informer>(reactor_, random_, client_, kind,
                                                         kube::Selection{ns, label_selector}, cache));
    informers.back()->start();
  }
}

void Operator::stop_watching() {
  stopping_.cancel();
  for (auto& informer : informers_) informer->cancel();
  for (auto& informer : user_informers_) informer->cancel();
  for (auto& informer : backup_informers_) informer->cancel();
  for (auto& informer : restore_informers_) informer->cancel();
  for (auto& informer : mirror_informers_) informer->cancel();
  if (nodes_) nodes_->cancel();
}

aio::Task<> Operator::stop() {
  co_await gate_.close();
  for (auto& informer : informers_) co_await informer->stop();
  for (auto& informer : user_informers_) co_await informer->stop();
  for (auto& informer : backup_informers_) co_await informer->stop();
  for (auto& informer : restore_informers_) co_await informer->stop();
  for (auto& informer : mirror_informers_) co_await informer->stop();
  if (nodes_) co_await nodes_->stop();
  co_await examinations_.stop();
  co_await mirrors_.stop();
  co_await backups_.stop();
  co_await users_.stop();
  co_await topics_.stop();
  co_await clusters_.stop();
  co_await deaths_.stop();
}

aio::Task<> Operator::run() {
  const auto has_synced = [](const auto& informer) { return informer->has_synced(); };
  while (!own_image_problem_.empty() || !std::all_of(informers_.begin(), informers_.end(), has_synced)) {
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
  for (auto& informer : informers_) informer->relist();
  for (auto& informer : user_informers_) informer->relist();
  for (auto& informer : backup_informers_) informer->relist();
  for (auto& informer : restore_informers_) informer->relist();
  for (auto& informer : mirror_informers_) informer->relist();
  if (nodes_) nodes_->relist();
  work_if_ready();
}

aio::Task<bool> Operator::wait_for_current_caches(PassCounts& counts) {
  base::MonoTime next_error = reactor_.now() + kStaleErrorInterval;
  while (nodes_->is_stale() || std::ranges::any_of(informers_, &kube::Informer::is_stale) ||
         std::ranges::any_of(user_informers_, &kube::Informer::is_stale)) {
    if (!co_await aio::sleep_for(reactor_, kStalePoll, stopping_.token())) co_return false;
    if (reactor_.now() < next_error) continue;
    ++counts.errors;
    next_error = reactor_.now() + kStaleErrorInterval;
  }
  co_return true;
}

void Operator::work_if_ready() {
  if (!is_synced_ || !is_leading_ || is_working_) return;
  is_working_ = true;
  aio::spawn(gate_, "resync", resync());
}

aio::Task<> Operator::resync() {
  for (const std::string& topic : store_.topics.names_with_key("")) topics_.add(topic);
  for (const std::string& user : store_.users.names_with_key("")) users_.add(user);
  for (const Json* backup : store_.backups.all()) backups_.add(cluster_key_of_backup(*backup));
  for (const Json* restore : store_.restores.all()) backups_.add(cluster_key_of_backup(*restore));
  for (const Json* mirror : store_.mirrors.all()) mirrors_.add(kube::object_key(*mirror));
  do {
    for (const Json* cluster : store_.clusters.all())
      add_cluster(kube::namespace_of(*cluster), kube::name_of(*cluster));
  } while (co_await aio::sleep_for(reactor_, kResyncInterval, stopping_.token()));
}

std::string Operator::why_not_ready() const {
  std::string why;
  if (!own_image_problem_.empty()) why = fmt::format("pod {}: {}\n", options_.own_pod, own_image_problem_);
  for (const auto& informer : informers_) {
    if (informer->has_synced() && informer->problem().empty()) continue;
    why +=
        fmt::format("{}: {}\n", informer->kind().path(informer->selection().ns),
                    informer->problem().empty() ? "the initial list has not completed" : informer->problem());
  }
  return why;
}

void Operator::on_change(kube::Kind kind, const Json& object) {
  // Before all lists are there, what is missing cannot be told from what is not listed yet.
  if (!is_working_) return;
  const std::string ns = kube::read_meta(object).ns;
  if (kind == kube::kKafkaTopicKind) {
    topics_.add(kube::object_key(object));
  } else if (kind == kube::kKafkaUserKind) {
    users_.add(kube::object_key(object));
  } else if (kind == kube::kKafkaBackupKind) {
    backups_.add(cluster_key_of_backup(object));
    // The cluster's status does not show a backup's progress.
    const bool is_progress = (reconcile::backup_state(object) == "Running" ||
                              kube::text_at(object, "/status/verification/state") == "Running") &&
                             store_.backups.find(ns, kube::name_of(object)).is_object();
    if (!is_progress) clusters_.add(cluster_key_of_backup(object));
  } else if (kind == kube::kKafkaRestoreKind) {
    backups_.add(cluster_key_of_backup(object));
  } else if (kind == kube::kKafkaMirrorKind) {
    mirrors_.add(kube::object_key(object));
  } else if (kind == kube::kKafkaClusterKind) {
    add_cluster(ns, kube::name_of(object));
  } else if (const std::string name = cluster_of(object); !name.empty()) {
    add_cluster(ns, name);
  } else if (const std::string shown = kube::label_of(object, resources::kConsoleLabel); !shown.empty()) {
    clusters_.add(ns + "/" + shown);
  }
}

void Operator::on_node_change(const std::string& node) {
  if (!is_working_) return;
  for (const Json* pod : store_.pods.all()) {
    if (kube::text_at(*pod, "/spec/nodeName") != node) continue;
    if (const std::string name = cluster_of(*pod); !name.empty())
      clusters_.add(kube::namespace_of(*pod) + "/" + name);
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
  clusters_.add(key);
  if (store_.backups.size() + store_.restores.size() > 0) backups_.add(key);
  if (checkups_ != nullptr) examinations_.add(key);
  const News news = news_for_topics(ns, name);
  add_users_of(ns, name, news);
  if (news == News::kNone) return;
  for (const Json* mirror : store_.mirrors.all()) {
    if (cluster_key_of_backup(*mirror) == key) mirrors_.add(kube::object_key(*mirror));
  }
  topics_.add(std::string(kDriftPrefix) + key);
  add_topics_of(key, news);
}

void Operator::add_users_of(const std::string& ns, const std::string& name, News news) {
  const std::string key = ns + "/" + name;
  const Json& cluster = store_.clusters.find(ns, name);
  const std::string listeners = resources::content_hash(kube::list_at(cluster, "/status/listeners").dump());
  const bool is_same = std::exchange(seen_by_users_[key], listeners) == listeners;
  if (!cluster.is_object()) seen_by_users_.erase(key);
  if (is_same && news != News::kForAll) return;
  for (const std::string& user : store_.users.names_with_key(key + "/")) users_.add(user);
}

void Operator::add_topics_of(const std::string& cluster_key, News news) {
  for (const std::string& topic : store_.topics.names_with_key(cluster_key + "/")) {
    if (news == News::kForWaiting && !settled_.topic_name_of(topic).empty()) continue;
    settled_.forget(topic);
    topics_.add(topic);
  }
}

aio::Task<Result<reconcile::PassOutcome>> Operator::reconcile(std::string key, bool is_cluster) {
  PassCounts& counts = is_cluster ? cluster_passes_ : topic_passes_;
  if (!co_await wait_for_current_caches(counts)) co_return reconcile::PassOutcome{};
  const std::size_t slash = key.find('/');
  std::string ns = key.substr(0, slash);
  std::string name = key.substr(slash + 1);
  const std::int64_t now = reactor_.wall_ms();
  store_.of_nodes = !nodes_->is_served() || !nodes_->problem().empty() ? reconcile::Store::Sight::kRefused
                    : nodes_->has_synced()                             ? reconcile::Store::Sight::kWhole
                                                                       : reconcile::Store::Sight::kNotYet;
  store_.of_backups = sight_of(backup_informers_);
  store_.of_restores = sight_of(restore_informers_);
  reconcile::Attention attention;
  if (is_cluster && checkups_ != nullptr) attention = checkups_->attention(store_.clusters.find(ns, name));
  auto outcome = is_cluster ? co_await reconcile::reconcile_cluster(deps_, std::move(ns), std::move(name),
                                                                    now, std::move(attention))
                            : co_await reconcile::reconcile_topic(deps_, std::move(ns), std::move(name), now);
  count(counts, outcome);
  co_return outcome;
}

aio::Task<Result<reconcile::PassOutcome>> Operator::reconcile_user(std::string key) {
  if (!co_await wait_for_current_caches(user_passes_)) co_return reconcile::PassOutcome{};
  // Whose a principal is cannot be told from a part of the users.
  if (!std::ranges::all_of(user_informers_, &kube::Informer::has_synced))
    co_return reconcile::PassOutcome{kUserListPoll};
  const std::size_t slash = key.find('/');
  auto outcome = co_await reconcile::reconcile_user(deps_, key.substr(0, slash), key.substr(slash + 1),
                                                    reactor_.wall_ms());
  count(user_passes_, outcome);
  co_return outcome;
}

reconcile::Store::Sight Operator::sight_of(const Informers& informers) {
  using Sight = reconcile::Store::Sight;
  Sight sight = Sight::kWhole;
  for (const auto& informer : informers) {
    if (!informer->is_served() || (!informer->has_synced() && !informer->problem().empty()))
      return Sight::kRefused;
    if (!informer->has_synced() || informer->is_stale()) sight = Sight::kNotYet;
  }
  return sight;
}

aio::Task<Result<reconcile::PassOutcome>> Operator::reconcile_backups(std::string key) {
  if (!co_await wait_for_current_caches(backup_passes_)) co_return reconcile::PassOutcome{};
  // A backup that a KafkaRestore needs must not be deleted because that is not listed yet.
  if (sight_of(backup_informers_) != reconcile::Store::Sight::kWhole ||
      sight_of(restore_informers_) == reconcile::Store::Sight::kNotYet)
    co_return reconcile::PassOutcome{store_.backups.size() + store_.restores.size() > 0 ? kUserListPoll
                                                                                        : base::Duration()};
  const std::size_t slash = key.find('/');
  auto outcome = co_await reconcile::reconcile_backups(deps_, key.substr(0, slash), key.substr(slash + 1),
                                                       reactor_.wall_ms());
  count(backup_passes_, outcome);
  co_return outcome;
}

aio::Task<Result<reconcile::PassOutcome>> Operator::reconcile_mirror(std::string key) {
  if (!co_await wait_for_current_caches(mirror_passes_)) co_return reconcile::PassOutcome{};
  const std::size_t slash = key.find('/');
  auto outcome = co_await reconcile::reconcile_mirror(deps_, key.substr(0, slash), key.substr(slash + 1),
                                                      reactor_.wall_ms());
  count(mirror_passes_, outcome);
  co_return outcome;
}

void Operator::count(PassCounts& counts, const Result<reconcile::PassOutcome>& outcome) {
  if (!outcome) {
    ++counts.errors;
    return;
  }
  ++(outcome->requeue_after > base::Duration::zero() ? counts.requeues : counts.successes);
  counts.last_success_ms = reactor_.wall_ms();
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
  if (outcome.has_news) clusters_.add(key);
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
  for (const std::string& topic : *found) topics_.add(topic);
  co_return reconcile::PassOutcome{kDriftInterval};
}

void Operator::add_metrics(MetricsText& text) const {
  text.family("controller_runtime_reconcile_total", "counter", "Reconciliations by controller and result.");
  for (const PassCounts* counts :
       {&cluster_passes_, &topic_passes_, &user_passes_, &backup_passes_, &mirror_passes_}) {
    text.sample({{"controller", counts->controller}, {"result", "success"}}, counts->successes);
    text.sample({{"controller", counts->controller}, {"result", "requeue_after"}}, counts->requeues);
    text.sample({{"controller", counts->controller}, {"result", "error"}}, counts->errors);
  }
  text.family("controller_runtime_reconcile_errors_total", "counter",
              "Failed reconciliations by controller.");
  for (const PassCounts* counts :
       {&cluster_passes_, &topic_passes_, &user_passes_, &backup_passes_, &mirror_passes_})
    text.sample({{"controller", counts->controller}}, counts->errors);
  text.family("penstock_operator_last_success_timestamp_seconds", "gauge",
              "Time of each controller's last successful reconciliation, in seconds since the Unix epoch, or "
              "0 if there was none.");
  for (const PassCounts* counts :
       {&cluster_passes_, &topic_passes_, &user_passes_, &backup_passes_, &mirror_passes_})
    text.sample({{"controller", counts->controller}}, counts->last_success_ms / 1000);
  add_certificate_ends(store_.clusters, text);
  add_hibernation(store_.clusters, text);
  add_balancing_metrics(store_.clusters, text);
  add_backup_metrics(store_.clusters, text);
  text.family("workqueue_depth", "gauge", "Resources that are queued for reconciliation.");
  text.sample({{"name", "penstock"}}, deaths_.depth() + clusters_.depth() + topics_.depth() + users_.depth() +
                                          backups_.depth() + mirrors_.depth());
  text.family("penstock_operator_resources", "gauge", "Custom resources that the operator watches, by kind.");
  text.sample({{"kind", "KafkaCluster"}}, store_.clusters.size());
  text.sample({{"kind", "KafkaBackup"}}, store_.backups.size());
  text.sample({{"kind", "KafkaRestore"}}, store_.restores.size());
  text.sample({{"kind", "KafkaMirror"}}, store_.mirrors.size());
  text.sample({{"kind", "KafkaUser"}}, store_.users.size());
  text.sample({{"kind", "KafkaTopic"}}, store_.topics.size());
}

}  // namespace penstock::server
