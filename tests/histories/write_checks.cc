#include "tests/histories/write_checks.h"

#include "tests/histories/data_checks.h"

namespace penstock::histories {
namespace {

using reconcile::PartitionState;

std::int64_t min_isr_in(const reconcile::Configs& configs, std::int64_t otherwise) {
  const auto found = configs.find("min.insync.replicas");
  return found == configs.end() ? otherwise : std::stoi(found->second);
}

std::int64_t required_replicas(const PartitionState& partition, std::int64_t min_isr) {
  return std::min<std::int64_t>(min_isr, std::ssize(partition.replicas));
}

std::int64_t original_replicas(const PartitionState& partition) {
  return std::ssize(partition.replicas) - std::ssize(partition.adding);
}

}  // namespace

WriteChecks::WriteChecks(World& world) : world_(world) {
  world_.admin.after_change = [this] {
    for (const auto& [name, after] : world_.admin.topics) {
      const auto before = topics_.find(name);
      if (before != topics_.end() && before->second.id == after.id) check_topic(name, before->second, after);
    }
    before_reconciles();
  };
}

void WriteChecks::before_reconciles() {
  topics_ = world_.admin.topics;
  defaults_ = world_.admin.defaults;
}

void WriteChecks::check_topic(const std::string& name, const TopicState& before, const TopicState& after) {
  const std::int64_t inherited = min_isr_in(world_.admin.defaults, 1);
  const std::int64_t old_min_isr = min_isr_in(before.configs, min_isr_in(defaults_, inherited));
  const std::int64_t min_isr = min_isr_in(after.configs, inherited);
  Json spec;
  for (const Json& resource : world_.kube.view(kube::kKafkaTopicKind)) {
    if (resource["spec"]["topicName"] == name && !kube::is_being_deleted(resource)) spec = resource["spec"];
  }
  const bool is_unrequested = min_isr > old_min_isr && before.configs == after.configs &&
                              !kube::int_at(world_.cluster(), "/spec/topicDefaults/minInSyncReplicas");
  std::int64_t lowest_min_isr = std::min(
      old_min_isr,
      before.configs == after.configs ? inherited : kube::number_at(spec, "/minInSyncReplicas", inherited));
  for (std::size_t i = 0; i < before.layout.size(); ++i) {
    const PartitionState& old = before.layout[i];
    const PartitionState& now = after.layout.at(i);
    const std::string partition = name + "-" + std::to_string(i);
    if (std::ssize(old.isr) >= required_replicas(old, old_min_isr) &&
        std::ssize(now.isr) < required_replicas(now, min_isr))
      violation_ = "The operator made " + partition + " unwritable";
    if (is_unrequested && std::ssize(now.target()) == min_isr)
      violation_ = "The operator raised the default min ISR, so one eviction stops " + partition;
    if (now.target().size() < old.target().size() &&
        std::ssize(now.target()) <
            std::min(original_replicas(old), kube::number_at(spec, "/replicationFactor", INT32_MAX)))
      violation_ = "The operator left too few replicas of " + partition;
    lowest_min_isr = std::min(lowest_min_isr, original_replicas(old));
  }
  if (min_isr < lowest_min_isr) violation_ = "The operator lowered the min ISR of " + name + " too far";
}

void WriteChecks::after_reconciles() const { require(violation_.empty(), violation_); }

}  // namespace penstock::histories
