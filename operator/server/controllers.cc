#include "operator/server/controllers.h"

#include <algorithm>
#include <vector>

#include "base/assert.h"
#include "operator/backup/backups.h"
#include "operator/connect/connectors.h"
#include "operator/connect/workers.h"
#include "operator/mirror/mirrors.h"
#include "operator/resources/connect/kafka_connect.h"
#include "operator/server/pipeline.h"

namespace penstock::server {
namespace {

using reconcile::PassOutcome;
using reconcile::Store;
using reconcile::Watches;

constexpr auto kOptionalListPoll = base::seconds(1);

// A partial list of the users does not show which of them owns a principal.
std::optional<PassOutcome> postpone_user(const Watches& watches, const Store& /*store*/) {
  if (watches.has_listed(kube::kKafkaUserKind)) return std::nullopt;
  return PassOutcome{kOptionalListPoll};
}

// A backup that a KafkaRestore needs must not be deleted because that is not listed yet.
std::optional<PassOutcome> postpone_backups(const Watches& /*watches*/, const Store& store) {
  if (store.of_backups == Store::Sight::kWhole && store.of_restores != Store::Sight::kNotYet)
    return std::nullopt;
  return PassOutcome{store.backups.size() + store.restores.size() > 0 ? kOptionalListPoll : base::Duration()};
}

// A partial list does not show which resource owns a name, nor which mirror is about to create a topic.
std::optional<PassOutcome> postpone_connect(const Watches& watches, const Store& /*store*/) {
  if (watches.has_listed(kube::kKafkaConnectKind) && watches.has_listed(kube::kKafkaConnectorKind) &&
      watches.sight_of(kube::kKafkaMirrorKind) != Store::Sight::kNotYet)
    return std::nullopt;
  return PassOutcome{kOptionalListPoll};
}

std::string connect_of_connector(const Store& store, const std::string& key) {
  const std::string ns = key.substr(0, key.find('/'));
  const kube::Json& connector =
      store.resources_of(kube::kKafkaConnectorKind).find(ns, key.substr(ns.size() + 1));
  return ns + "/" + kube::text_at(connector, "/spec/connectRef/name");
}

std::string cluster_of_topic(const Store& store, const std::string& key) {
  return reconcile::cluster_in(store.topics.key_of(key));
}

std::string principal_of_user(const Store& store, const std::string& key) { return store.users.key_of(key); }

}  // namespace

const ControllerRow& controller_row(kube::Kind kind) {
  using Need = Watches::Need;
  using Trigger = ControllerRow::Trigger;
  static const std::vector<ControllerRow> kRows = {
      // The operator adds this kind's reconciler, which also needs the doctor's findings.
      {.kind = kube::kKafkaClusterKind, .need = Need::kRequired, .trigger = Trigger::kCustom},
      // Topics mostly wait for responses, and concurrent requests are batched.
      {.kind = kube::kKafkaTopicKind,
       .need = Need::kRequired,
       .trigger = Trigger::kCustom,
       .spec = {.reconcile = reconcile::reconcile_topic,
                .limits = {.passes = 512, .passes_of_group = 32},
                .group_of = cluster_of_topic}},
      // Users with the same principal are reconciled one at a time, so that only the first gets it.
      {.kind = kube::kKafkaUserKind,
       .need = Need::kCurrent,
       .trigger = Trigger::kCustom,
       .spec = {.reconcile = reconcile::reconcile_user,
                .limits = {.passes = 64, .passes_of_group = 1},
                .group_of = principal_of_user,
                .postpone = postpone_user}},
      {.kind = kube::kKafkaBackupKind,
       .trigger = Trigger::kCluster,
       .spec = {.reconcile = reconcile::reconcile_backups, .postpone = postpone_backups}},
      {.kind = kube::kKafkaRestoreKind,
       .trigger = Trigger::kCluster,
       .shares_controller_of = kube::kKafkaBackupKind},
      {.kind = kube::kKafkaMirrorKind, .spec = {.reconcile = reconcile::reconcile_mirror}},
      {.kind = kube::kKafkaConnectKind,
       .spec = {.reconcile = reconcile::reconcile_connect, .postpone = postpone_connect},
       .child_label = resources::kConnectLabel},
      // Workers that do not respond delay only some of their own connectors.
      {.kind = kube::kKafkaConnectorKind,
       .spec = {.reconcile = reconcile::reconcile_connector,
                .limits = {.passes = 256, .passes_of_group = 32},
                .group_of = connect_of_connector,
                .postpone = postpone_connect}},
  };
  const auto found = std::ranges::find(kRows, kind, &ControllerRow::kind);
  BASE_ASSERT(found != kRows.end(), "every resource kind has a row in operator/server/controllers.cc");
  return *found;
}

}  // namespace penstock::server
