#include "tests/histories/model_mirrors.h"

#include <utility>

#include "kafka/mirror/deleted_mirrors.h"
#include "kafka/mirror/promotion_problems.h"
#include "kafka/restore_configs.h"

namespace penstock::histories {
namespace {

class ModelMirror {
 public:
  ModelMirror(ModelKafka& model, std::string name, mirror::Spec spec, mirror::MirrorState& state)
      : model_(model), name_(std::move(name)), spec_(std::move(spec)), state_(state) {}

  void sync(const std::string& name) {
    if (!has_copy(name)) start_copy(name);
    if (has_copy(name)) follow(name, *model_.find(name), state_.topics[name] = {});
  }

 private:
  bool has_copy(const std::string& name) {
    const TopicState* topic = model_.find(name);
    return topic != nullptr && config_of(*topic, kafka::kMirrorOriginConfig) == name_;
  }

  void start_copy(const std::string& name) {
    const mirror::TopicState before = state_.topics[name];
    if (before.promotion && spec_.promotes(name, mirror::kPlanned)) return;
    const bool is_failover = spec_.promotes(name, mirror::kFailover);
    if (before.phase == mirror::kNotMirrored && is_failover && spec_.selects(name)) return;
    state_.topics.erase(name);
    if (spec_.paused || !spec_.selects(name)) return;
    const auto problem = is_failover ? mirror::check_uncopied_topic(spec_, name) : claim(name);
    if (problem) state_.topics[name] = {.phase = std::string(mirror::kNotMirrored), .problem = problem};
  }

  std::optional<mirror::Problem> claim(const std::string& name) {
    TopicState& topic = model_.create(name, kSourcePartitions);
    if (!config_of(topic, kafka::kReadOnlyConfig).empty() || !model_.records[topic.id].empty() ||
        topic.partitions > kSourcePartitions)
      return mirror::Problem{"TopicExists", "this cluster has a topic of that name"};
    topic.partitions = kSourcePartitions;
    set_config(topic, kafka::kReadOnlyConfig, std::string(kafka::kMirrorOwnerPrefix) + name_);
    set_config(topic, kafka::kMirrorOriginConfig, name_);
    set_config(topic, "retention.ms", "604800000");
    model_.rescued.insert(topic.id);
    return std::nullopt;
  }

  void follow(const std::string& name, TopicState& topic, mirror::TopicState& state) {
    if (kafka::is_mirror_owner(config_of(topic, kafka::kReadOnlyConfig))) {
      const bool is_fetched = !spec_.paused && spec_.selects(name);
      if (is_fetched) model_.records[topic.id] = model_.source.at(name);
      if (!spec_.promotes(name, mirror::kFailover) &&
          !(is_fetched && spec_.promotes(name, mirror::kPlanned))) {
        state.phase = is_fetched ? mirror::kMirroring : mirror::kPaused;
        if (!spec_.selects(name))
          state = {.phase = std::string(mirror::kStopped),
                   .problem = mirror::Problem{std::string(mirror::kExcluded)}};
        set_config(topic, kafka::kMirrorStoppedConfig, state.problem ? state.problem->reason : "");
        return;
      }
      set_config(topic, kafka::kReadOnlyConfig, "");
      set_config(topic, kafka::kMirrorStoppedConfig, "");
      model_.rescued.insert(topic.id);
    }
    state.phase = mirror::kPromoted;
    state.promotion = mirror::PromotionReport();
    state.problem = mirror::check_promoted_topic(spec_, name);
  }

  ModelKafka& model_;
  const std::string name_;
  const mirror::Spec spec_;
  mirror::MirrorState& state_;
};

}  // namespace

void run_mirrors(World& world, ModelKafka& model) {
  mirror::MirrorStates states{.time_ms = world.now_ms, .deleted = world.admin.mirrors.deleted};
  for (const auto& [key, text] : world.admin.defaults) {
    if (!key.starts_with(kafka::kMirrorSpecPrefix)) continue;
    const std::string name = key.substr(kafka::kMirrorSpecPrefix.size());
    mirror::MirrorState& state = states.mirrors[name] = world.admin.mirrors.mirrors[name];
    state.revision = mirror::spec_revision(text);
    state.created_ms = world.now_ms;
    mirror::recall_promotions(states, name, mirror::parse_spec(text).value(), "", state);
    states.deleted.erase(name);
    ModelMirror mirror(model, name, mirror::parse_spec(text).value(), state);
    for (const auto& [topic, records] : model.source) mirror.sync(topic);
  }
  for (const auto& [name, state] : world.admin.mirrors.mirrors) {
    if (!states.mirrors.contains(name)) mirror::remember_promotions(states, name, state);
  }
  world.admin.mirrors = std::move(states);
}

}  // namespace penstock::histories
