#include "operator/mirror/orphaned_mirrors.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "kafka/mirror_configs.h"
#include "operator/controller/logger.h"
#include "operator/resources/mirror/kafka_mirror.h"

namespace penstock::reconcile {

aio::Task<base::Result<>> pause_orphaned_mirrors(Deps& deps, TopicAdmin& admin, std::string ns,
                                                 Configs defaults) {
  for (const auto& [key, text] : defaults) {
    if (!key.starts_with(kafka::kMirrorSpecPrefix)) continue;
    const std::string name = key.substr(kafka::kMirrorSpecPrefix.size());
    if (deps.store.of(kube::kKafkaMirrorKind).find(ns, name).is_object()) continue;
    auto spec = mirror::parse_spec(text);
    if (!spec || spec->paused || spec->managed_by != resources::mirror_manager(ns, name)) continue;
    // The operator may lack the permission for this kind, which proves nothing.
    const auto live = co_await deps.kube.get(kube::kKafkaMirrorKind, ns, name);
    if (live || live.error().code() != base::Errc::kNotFound) continue;
    log.warn(
        "Pausing the mirror {}, because {} does not exist. Apply that again, and delete it if you no longer "
        "need the mirror",
        name, spec->managed_by);
    spec->paused = true;
    ConfigChanges changes = {{key, mirror::spec_text(*spec)}};
    CO_TRY(co_await admin.alter_defaults(std::move(changes)));
  }
  co_return base::Result<>();
}

}  // namespace penstock::reconcile
