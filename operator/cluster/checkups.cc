#include "operator/cluster/checkups.h"

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "operator/admin/node_dialer.h"
#include "operator/controller/logger.h"
#include "operator/doctor/collect/examiner.h"
#include "operator/doctor/rules/forms.h"
#include "operator/doctor/rules/sources.h"
#include "operator/kube/object/conditions.h"
#include "operator/resources/cluster/security.h"

namespace penstock::reconcile {
namespace {

// Brokers that have no port for each other have no keys either.
class ByPort final : public aio::Transport {
 public:
  ByPort(aio::Transport& plain, NodeDialer& nodes, std::string key)
      : plain_(plain), nodes_(nodes), key_(std::move(key)) {}

  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string host, std::uint16_t port,
                                                                base::MonoTime deadline) override {
    if (port != resources::kReplicationPort) return plain_.connect(std::move(host), port, deadline);
    return nodes_.connect(key_, std::move(host), port, deadline);
  }

 private:
  aio::Transport& plain_;
  NodeDialer& nodes_;
  const std::string key_;
};

// The operator has 64 MiB for all of its clusters.
examination::Options examination_options() {
  return {.topics_max = 2'000, .groups_max = 500, .metrics_bytes_max = 1 << 20, .viewpoint = "the operator"};
}

bool holds(const Json& cluster, const char* type) {
  return kube::text_at(kube::find_condition(cluster, type), "/status") == "True";
}

examination::Target target_of(const Deps& deps, const Json& cluster) {
  const kube::ObjectMeta meta = kube::read_meta(cluster);
  examination::Target target;
  if (auto ready = kafka::parse_endpoints(ready_endpoints(deps, meta.ns, meta.name)))
    target.bootstrap = std::move(*ready);
  // Without one Kafka's tools would go to whatever listens at localhost.
  target.address =
      kube::text_at(cluster, "/status/bootstrapServers", ready_endpoints(deps, meta.ns, meta.name));
  // KafkaTopics have conditions of their own.
  target.resource = diagnosis::read_resources(cluster, broker_pods(deps, meta.ns, meta.name), {});
  deps.store.users.any_with_key(meta.key() + "/", [&target](const Json& user) {
    diagnosis::read_user(user, *target.resource);
    return false;
  });
  // Both are of the operator itself.
  target.resource->findings.clear();
  target.resource->unseen_generation = 0;
  return target;
}

}  // namespace

struct Checkups::Patient {
  std::string uid;
  std::unique_ptr<aio::Transport> transport;
  std::optional<examination::Examiner> examiner{};
  base::MonoTime known_since{};
  base::MonoTime examined_at{};
  LastingFindings lasting{};
  Attention attention{};
};

Checkups::Checkups(aio::Reactor& reactor, aio::Transport& plain, NodeDialer& nodes)
    : reactor_(reactor), plain_(plain), nodes_(nodes) {}

Checkups::~Checkups() = default;

aio::Task<Checkups::Outcome> Checkups::check(Deps& deps, std::string ns, std::string name,
                                             aio::CancelToken cancel) {
  const std::string key = ns + "/" + name;
  // Not to be read after the examination: what the store has may change meanwhile.
  const Json& cluster = deps.store.clusters.find(ns, name);
  if (!cluster.is_object()) {
    patients_.erase(key);
    co_return Outcome{};
  }
  const examination::Options options = examination_options();
  std::unique_ptr<Patient>& patient = patients_[key];
  if (!patient || patient->uid != kube::uid_of(cluster)) {
    patient = std::make_unique<Patient>(
        Patient{kube::uid_of(cluster), std::make_unique<ByPort>(plain_, nodes_, key)});
    patient->examiner.emplace(reactor_, *patient->transport, plain_, options);
    patient->known_since = patient->examined_at = reactor_.now();
  }
  const bool is_told = holds(cluster, diagnosis::kNeedsAttention);
  const bool has_trouble = is_told || holds(cluster, "Degraded") || patient->lasting.has_seen_any();
  const base::MonoTime due = patient->examined_at + (has_trouble ? kTroubleInterval : kInterval);
  if (reactor_.now() < due) co_return Outcome{.next_in = due - reactor_.now()};

  const diagnosis::Report report = co_await patient->examiner->examine(target_of(deps, cluster), cancel);
  if (cancel.is_cancelled()) co_return Outcome{};
  patient->examined_at = reactor_.now();
  auto findings = patient->lasting.take(report);
  // What the operator before this one has told stays until this one could have found all of it again.
  const bool is_early = reactor_.now() - patient->known_since < 2 * options.patience;
  if (is_told && is_early && !patient->attention) co_return Outcome{.next_in = kTroubleInterval};
  const bool is_same = patient->attention && diagnosis::condition_message(patient->attention->findings) ==
                                                 diagnosis::condition_message(findings);
  // The condition has no evidence.
  for (std::size_t i = 0; !is_same && i < findings.size(); ++i)
    log.warn("KafkaCluster {} needs attention: {}. Evidence: {}", key, findings[i].summary,
             fmt::join(findings[i].evidence, "; "));
  const bool has_news = !is_same || patient->attention->has_too_many_topics != report.has_too_many_topics;
  patient->attention = CheckupResult{std::move(findings), report.has_too_many_topics};
  co_return Outcome{.has_news = has_news, .next_in = kTroubleInterval};
}

Attention Checkups::attention(const Json& cluster) const {
  const auto found = patients_.find(kube::read_meta(cluster).key());
  if (found == patients_.end() || found->second->uid != kube::uid_of(cluster)) return std::nullopt;
  return found->second->attention;
}

}  // namespace penstock::reconcile
