#include "operator/mirror/mirrors.h"

#include <optional>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "kafka/mirror_configs.h"
#include "operator/controller/account_condition.h"
#include "operator/controller/dependent.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/mirror/mirror_resource.h"
#include "operator/resources/mirror/kafka_mirror.h"

namespace penstock::reconcile {
namespace {

// Secrets are not watched, so this is also how soon a change of the credentials takes effect.
constexpr auto kMirrorInterval = base::seconds(15);
constexpr auto kMirrorChangeInterval = base::seconds(1);
constexpr std::int64_t kMirrorStateAgeMaxMs = 300'000;
// A KafkaUser or a secret store may be about to create the Secret of a new KafkaMirror.
constexpr std::int64_t kSecretWaitMs = 600'000;

class MirrorPass {
 public:
  MirrorPass(Deps& deps, const Json& resource, std::int64_t wall_ms)
      : deps_(deps),
        resource_(std::make_shared<const Json>(resource)),
        wall_ms_(wall_ms),
        name_(kube::name_of(resource)),
        cluster_{kube::namespace_of(resource), kube::text_at(resource, "/spec/clusterRef/name")},
        status_(kube::object_at(resource, "/status")) {}

  aio::Task<base::Result<PassOutcome>> run() {
    const bool is_deleted = kube::is_being_deleted(*resource_);
    if (is_deleted && !kube::has_finalizer(*resource_, kMirrorFinalizer)) co_return PassOutcome{};
    const StepOutcome reached = reach(deps_, cluster_, admin_);
    if (is_deleted && (admin_ || reached.findings.front().reason == "ClusterNotFound")) {
      if (admin_) CO_TRY(co_await delete_definition());
      CO_TRY(co_await set_finalizer(deps_, kube::kKafkaMirrorKind, resource_, kMirrorFinalizer, false));
      co_return PassOutcome{};
    }
    const base::Result<Verdict> verdict =
        admin_ ? co_await apply()
               : Verdict{"False", false, reached.findings.front().reason, reached.findings.front().message};
    CO_TRY(co_await report(
        verdict ? *verdict : Verdict{"False", false, reason_of(verdict.error()), verdict.error().what()}));
    if (!verdict) co_return base::fail(verdict.error());
    const bool is_changing = verdict->reason == "Starting" || verdict->reason == mirror::kPromoting ||
                             verdict->reason == mirror::kCuttingOver || verdict->reason == mirror::kCopying;
    co_return PassOutcome{is_changing ? kMirrorChangeInterval : kMirrorInterval};
  }

 private:
  std::string spec_key() const { return std::string(kafka::kMirrorSpecPrefix) + name_; }
  std::string source_key() const { return std::string(kafka::kMirrorSourcePrefix) + name_; }

  // The cache is not proof enough for a change that cannot be undone.
  aio::Task<base::Result<>> write_definition(ConfigChanges changes) {
    CO_TRY_ASSIGN(const bool is_current, co_await is_still_there(deps_, kube::kKafkaMirrorKind, *resource_));
    if (!is_current) co_return base::fail(base::Errc::kConflict, "the KafkaMirror has changed");
    co_return co_await admin_->alter_defaults(std::move(changes));
  }

  aio::Task<base::Result<>> delete_definition() {
    return write_definition({{spec_key(), std::nullopt}, {source_key(), std::nullopt}});
  }

  // Sets the source's fields of `spec`, and returns the settings. ERRORS: kNotFound and those of
  // mirror_source_of().
  aio::Task<base::Result<std::string>> read_source(mirror::Spec& spec) {
    Json secret;
    if (const std::string name = kube::text_at(*resource_, "/spec/source/secretRef/name"); !name.empty()) {
      CO_TRY_ASSIGN(secret, co_await deps_.kube.get(kube::kSecretKind, cluster_.ns, name));
    }
    CO_TRY_ASSIGN(std::string settings, mirror_source_of(*resource_, secret));
    spec.source = kube::text_at(*resource_, "/spec/source/bootstrapServers");
    // A hash of the content would let anyone who can read the spec test passwords.
    spec.source_revision =
        kube::text_at(secret, "/metadata/uid") + "/" + kube::text_at(secret, "/metadata/resourceVersion");
    co_return settings;
  }

  aio::Task<base::Result<Verdict>> apply() {
    auto spec = resources::mirror_spec_of(*resource_);
    if (!spec) co_return Verdict{"False", true, "InvalidSpec", spec.error().what()};
    CO_TRY(co_await set_finalizer(deps_, kube::kKafkaMirrorKind, resource_, kMirrorFinalizer, true));
    CO_TRY_ASSIGN(Configs defaults, co_await admin_->describe_defaults());
    // A Secret may be lost together with its cluster. The stored source then stays, so a failover still
    // works.
    const mirror::Spec stored = mirror::parse_spec(defaults[spec_key()]).value_or(mirror::Spec{});
    spec->source = stored.source;
    spec->source_revision = stored.source_revision;
    const base::Result<std::string> source = co_await read_source(*spec);
    if (!source && is_silence(source.error())) co_return base::fail(source.error());
    const std::string text = mirror::spec_text(*spec);
    if (text != defaults[spec_key()]) {
      ConfigChanges changes = {{spec_key(), text}};
      if (source) changes[source_key()] = *source;
      CO_TRY(co_await write_definition(std::move(changes)));
    }
    CO_TRY_ASSIGN(const Verdict verdict, co_await observe(*spec, mirror::spec_revision(text)));
    if (source || (!spec->promote.empty() && verdict.reason != "InvalidSpec")) co_return verdict;
    const auto created_ms = kube::parse_rfc3339(kube::text_at(*resource_, "/metadata/creationTimestamp"));
    const bool may_appear = source.error().code() == base::Errc::kNotFound && created_ms &&
                            wall_ms_ - *created_ms < kSecretWaitMs;
    co_return Verdict{"False", !may_appear, "InvalidSource", "spec.source: " + source.error().what()};
  }

  aio::Task<base::Result<Verdict>> observe(const mirror::Spec& spec, std::string revision) {
    mirror::MirrorStates states;
    CO_TRY(co_await admin_->describe_mirrors(states));
    const auto state = states.mirrors.find(name_);
    if (state == states.mirrors.end() || state->second.revision != revision)
      co_return Verdict{"False", false, "Starting",
                        std::string("Waiting for the brokers to check the source") +
                            (states.mirrors.empty() ? ". They must run a release with mirrors" : "")};
    Json status = mirror_status_of(state->second, states.time_ms);
    status["conditions"] = kube::list_at(status_, "/conditions");
    status_ = std::move(status);
    if (wall_ms_ - states.time_ms <= kMirrorStateAgeMaxMs) co_return judge_mirror(spec, state->second);
    co_return Verdict{"False", false, "StatusOutdated",
                      fmt::format("The brokers last reported at {}. Check that __penstock_mirror has a "
                                  "leader and enough in-sync replicas",
                                  kube::rfc3339(states.time_ms))};
  }

  aio::Task<base::Result<>> report(Verdict verdict) {
    set_account_condition(status_, kube::read_meta(*resource_).generation, kube::rfc3339(wall_ms_));
    return report_verdict(deps_, kube::kKafkaMirrorKind, resource_, status_, std::move(verdict), wall_ms_);
  }

  Deps& deps_;
  Seen resource_;
  const std::int64_t wall_ms_;
  const std::string name_;
  const resources::ClusterRef cluster_;
  Json status_;
  std::shared_ptr<TopicAdmin> admin_;  // It is null while no broker is ready.
};

}  // namespace

aio::Task<base::Result<PassOutcome>> reconcile_mirror(Deps& deps, std::string ns, std::string name,
                                                      std::int64_t wall_ms) {
  const Json& resource = deps.store.of(kube::kKafkaMirrorKind).find(ns, name);
  if (!resource.is_object()) co_return PassOutcome{};
  MirrorPass pass(deps, resource, wall_ms);
  co_return co_await pass.run();
}

}  // namespace penstock::reconcile
