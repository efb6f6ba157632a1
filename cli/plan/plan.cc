#include "cli/plan/plan.h"

#include <array>
#include <set>

#include <fmt/format.h>

#include "base/base64.h"
#include "cli/framework/words.h"
#include "cli/kube/manifests.h"
#include "cli/plan/steps.h"
#include "operator/api/field_effects.h"
#include "operator/api/kinds.h"
#include "operator/resources/connect/kafka_connect.h"
#include "operator/resources/schema/diff.h"
#include "operator/resources/schema/irreversible.h"
#include "operator/resources/schema/validation.h"
#include "operator/resources/spec_checks.h"

namespace penstock::plan {

namespace {

std::string planned_kind_of(const Json& object) { return kube::text_at(object, "/kind"); }

// `fields`: as managedFields has them.
void keep_fields(const Json& fields, const Json& live, Json& wanted) {
  for (const auto& item : fields.items()) {
    if (!item.key().starts_with("f:") || !live.is_object()) continue;
    const std::string name = item.key().substr(2);
    if (!live.contains(name)) continue;
    if (!live[name].is_object()) {
      if (!wanted.contains(name)) wanted[name] = live[name];
    } else if (!wanted.contains(name) || wanted[name].is_object()) {
      keep_fields(item.value(), live[name], wanted[name]);
      if (wanted[name].is_null()) wanted.erase(name);
    }
  }
}

// Plans are kept in the logs of CI, so only numbers and flags are shown.
std::string value_text(const Json& value) {
  if (value.is_null()) return "none";
  return value.is_number() || value.is_boolean() ? value.dump() : "";
}

void add_differences(const std::string& path, const Json& before, const Json& after, Steps& steps) {
  if (before == after) return;
  if ((before.is_object() || before.is_null()) && (after.is_object() || after.is_null())) {
    std::set<std::string> names;
    for (const Json* one : {&before, &after}) {
      for (const auto& item : one->items()) names.insert(item.key());
    }
    const auto at = [](const Json& object, const std::string& name) {
      return object.contains(name) ? object[name] : Json();
    };
    for (const std::string& name : names)
      add_differences(path + "." + name, at(before, name), at(after, name), steps);
    return;
  }
  const std::string from = value_text(before), to = value_text(after);
  const char* verb = before.is_null() ? "is set" : after.is_null() ? "is removed" : "changes";
  steps.push_back({Effect::kChange, from.empty() || to.empty()
                                        ? fmt::format("{} {}", path, verb)
                                        : fmt::format("{}: {} -> {}", path, from, to)});
}

// What a key of managedFields names: "f:NAME" a field, "k:{...}" an item of a list. Null when it is not
// there.
const Json& part_of(const Json& value, const std::string& key) {
  static const Json kNone;
  if (key.starts_with("f:")) return value.contains(key.substr(2)) ? value[key.substr(2)] : kNone;
  if (!key.starts_with("k:") || !value.is_array()) return kNone;
  const Json id = Json::parse(key.substr(2), nullptr, false);
  if (!id.is_object()) return kNone;
  for (const Json& item : value) {
    // A manifest may leave a part of the key to its default, as the protocol of a port.
    bool is_same = true;
    for (const auto& part : id.items())
      is_same &= !item.contains(part.key()) || item[part.key()] == part.value();
    if (is_same) return item;
  }
  return kNone;
}

// The server takes away what we alone have applied, and apply no longer. `ours`, `theirs`: of managedFields.
void add_removals(const std::string& path, const Json& ours, const Json& theirs, const Json& before,
                  const Json& after, Steps& steps) {
  for (const auto& item : ours.items()) {
    const std::string& key = item.key();
    const Json &was = part_of(before, key), &wanted = part_of(after, key);
    // These annotations are added to the manifest when it is sent.
    if (was.empty() || key.substr(2) == cli::kDirectoryAnnotation ||
        key.substr(2) == cli::kOwnNamespaceAnnotation)
      continue;
    const std::string name = path + (path.empty() || key.starts_with("k:") ? "" : ".") + key.substr(2);
    const bool is_whole = item.value().empty() || key.starts_with("k:");
    if (is_whole && wanted.is_null() && !theirs.contains(key)) {
      steps.push_back({Effect::kChange, name + " is removed"});
    } else {
      add_removals(name, item.value(), theirs.contains(key) ? theirs[key] : Json(), was, wanted, steps);
    }
  }
}

void add_removals(const Resource& resource, bool is_spec_told, Steps& steps) {
  Json ours = Json::object(), theirs = Json::object();
  for (const Json& entry : kube::list_at(resource.before, "/metadata/managedFields")) {
    const bool is_ours = kube::text_at(entry, "/manager") == cli::kFieldManager &&
                         kube::text_at(entry, "/operation") == "Apply";
    (is_ours ? ours : theirs).merge_patch(kube::object_at(entry, "/fieldsV1"));
  }
  if (is_spec_told) ours.erase("f:spec");
  add_removals("", ours, theirs, resource.before, resource.after, steps);
}

void add_resource_steps(const Resource& resource, Steps& steps) {
  if (resource.before.is_null()) return steps.push_back({Effect::kChange, "the resource is created"});
  if (resource.after.is_null()) return steps.push_back({Effect::kChange, "the resource is deleted"});
  const Json &before = resource.before, &after = resource.after;
  const bool is_own_kind = kube::text_at(after, "/apiVersion").starts_with("penstock.dev/");
  if (is_own_kind) {
    add_differences("spec", kube::value_at(before, "/spec"), kube::value_at(after, "/spec"), steps);
  } else {
    for (const auto& item : after.items()) {
      if (item.key() == "metadata") continue;
      if (!resources::is_covered(item.value(), before.contains(item.key()) ? before[item.key()] : Json()))
        steps.push_back({Effect::kChange, item.key() + " changes"});
    }
  }
  for (const std::string path : {"/metadata/labels", "/metadata/annotations"}) {
    if (!resources::is_covered(kube::object_at(after, path), kube::object_at(before, path)))
      steps.push_back({Effect::kChange, path.substr(path.rfind('/') + 1) + " change"});
  }
  add_removals(resource, is_own_kind, steps);
}

void add_declared_effects(const Resource& resource, Steps& steps) {
  constexpr std::array kEffects = {Effect::kNote, Effect::kRestart, Effect::kMove, Effect::kLoss};
  for (api::Consequence& one : api::consequences_of(resource.before, resource.after))
    steps.push_back({kEffects.at(static_cast<std::size_t>(one.effect)), std::move(one.text)});
  const auto restart = std::ranges::find(steps, Effect::kRestart, &Step::effect);
  if (restart == steps.end() || planned_kind_of(resource.after) != "KafkaConnect") return;
  for (std::int64_t i = 0; i < kube::number_at(resource.before, "/status/replicas", 0); ++i)
    restart->pods.push_back(fmt::format("{}-{}", resources::workers_name(kube::name_of(resource.after)), i));
}

Steps steps_of(const Resource& resource, const std::vector<Resource>& all,
               const std::map<std::string, Target>& targets) {
  Steps steps;
  if (!resource.after.is_null()) {
    for (const auto& error :
         resources::validate(resource.after, resource.before.is_null() ? nullptr : &resource.before))
      steps.push_back({Effect::kRefusal, resources::join({error})});
    if (!steps.empty()) return steps;
    for (const auto& error : resources::check_spec(resource.after).errors)
      steps.push_back({Effect::kRefusal, resources::join({error})});
    if (!steps.empty()) return steps;
  }
  add_resource_steps(resource, steps);
  add_declared_effects(resource, steps);
  const std::string kind = planned_kind_of(resource.either());
  // A topic is compared with Kafka instead of its status.
  if (kind != "KafkaTopic") {
    for (const auto& change : resources::find_irreversible_changes(resource.after, resource.before))
      steps.push_back({Effect::kRefusal, resources::join({change})});
  }
  if (kind == "KafkaCluster") add_cluster_steps(targets.at(cluster_key(resource.either())), steps);
  if (kind == "KafkaConnect" || kind == "KafkaConnector") add_connect_steps(resource, all, steps);
  if (kind == "KafkaTopic") add_topic_steps(resource, targets.at(cluster_key(resource.either())), steps);
  return steps;
}

Effect weightiest(const Steps& steps) {
  Effect most = Effect::kNote;
  for (const Step& step : steps) most = std::max(most, step.effect);
  return most;
}

struct Totals {
  std::int64_t changed = 0, restarts = 0, bytes_moved = 0;
};

Totals totals_of(const std::vector<Item>& items) {
  Totals totals;
  for (const Item& item : items) {
    if (weightiest(item.steps) > Effect::kNote) ++totals.changed;
    for (const Step& step : item.steps) {
      totals.restarts += std::ssize(step.pods);
      if (step.effect == Effect::kMove) totals.bytes_moved += step.bytes.value_or(0);
    }
  }
  return totals;
}

}  // namespace

std::string_view effect_name(Effect effect) {
  constexpr std::string_view kNames[] = {"note", "change", "unknown", "restart", "move", "loss", "refusal"};
  return kNames[static_cast<std::size_t>(effect)];
}

Json as_applied(const Json& manifest, const Json& live) {
  Json wanted = manifest;
  wanted.erase("status");
  for (const Json& entry : kube::list_at(live, "/metadata/managedFields")) {
    const bool is_by_hand = kube::text_at(entry, "/operation") == "Update" &&
                            kube::text_at(entry, "/manager") != "kubectl-client-side-apply";
    if (is_by_hand && wanted.contains("spec"))
      keep_fields(kube::object_at(entry, "/fieldsV1/f:spec"), kube::value_at(live, "/spec"), wanted["spec"]);
  }
  for (const auto& [name, text] : kube::text_map(kube::object_at(wanted, "/stringData")))
    wanted["data"][name] = base::encode_base64(text);
  wanted.erase("stringData");
  resources::normalize(wanted);
  wanted.erase("status");
  return wanted;
}

std::string cluster_key(const Json& object) {
  const std::string ns = kube::namespace_of(object);
  if (planned_kind_of(object) == "KafkaCluster") return ns + "/" + kube::name_of(object);
  if (planned_kind_of(object) != "KafkaTopic") return {};
  return api::referenced_cluster(object);
}

std::string topic_name(const Json& kafka_topic) {
  return kube::text_at(kafka_topic, "/spec/topicName", kube::name_of(kafka_topic));
}

std::vector<Item> make_plan(const std::vector<Resource>& resources, const LiveClusters& clusters) {
  std::map<std::string, Target> targets;
  for (const auto& [key, live] : clusters) targets.emplace(key, Target{live, live.resource});
  for (const Resource& resource : resources) {
    const std::string key = cluster_key(resource.either());
    if (planned_kind_of(resource.either()) == "KafkaCluster") targets.at(key).after = resource.after;
    if (planned_kind_of(resource.after) == "KafkaTopic")
      targets.at(key).declared_topics.insert(topic_name(resource.after));
    if (const auto factor = kube::int_at(resource.after, "/spec/replicationFactor"); factor && !key.empty())
      targets.at(key).factors[topic_name(resource.after)] = *factor;
  }
  for (auto& [key, target] : targets) {
    if (target.after.is_null()) continue;
    if (auto parsed = resources::KafkaCluster::parse(target.after)) target.parsed = std::move(*parsed);
    target.moves = predict_moves(target);
  }
  std::vector<Item> items;
  for (const Resource& resource : resources) {
    const Json& object = resource.either();
    items.push_back({planned_kind_of(object), kube::namespace_of(object), kube::name_of(object),
                     steps_of(resource, resources, targets)});
  }
  return items;
}

int exit_status(const std::vector<Item>& items) {
  Effect most = Effect::kNote;
  for (const Item& item : items) most = std::max(most, weightiest(item.steps));
  return most == Effect::kNote ? 0 : most == Effect::kChange ? 2 : most == Effect::kRefusal ? 1 : 3;
}

std::string plan_text(const std::vector<Item>& items) {
  std::string text;
  for (const Item& item : items) {
    if (item.steps.empty()) continue;
    text += fmt::format("{} {}/{}\n", item.kind, item.ns, item.name);
    for (const Step& step : item.steps)
      text += fmt::format("  {:<9}{}\n", effect_name(step.effect), cli::printable(step.text));
    text += "\n";
  }
  const Totals totals = totals_of(items);
  if (totals.changed == 0)
    return fmt::format("{}No changes to {}.\n", text, cli::counted(std::ssize(items), "resource"));
  text += fmt::format("To change: {} of {}. To restart: {}. To move: {}.\n", totals.changed,
                      cli::counted(std::ssize(items), "resource"), cli::counted(totals.restarts, "pod"),
                      cli::size_text(totals.bytes_moved));
  return exit_status(items) == 1
             ? text + "Fix the changes marked \"refusal\" before you apply the manifests.\n"
             : text;
}

Json plan_json(const std::vector<Item>& items) {
  const Totals totals = totals_of(items);
  Json json = {{"changed", totals.changed},
               {"restarts", totals.restarts},
               {"bytesMoved", totals.bytes_moved},
               {"resources", Json::array()}};
  for (const Item& item : items) {
    Json steps = Json::array();
    for (const Step& step : item.steps) {
      steps.push_back({{"effect", effect_name(step.effect)},
                       {"text", step.text},
                       {"pods", step.pods},
                       {"bytes", step.bytes ? Json(*step.bytes) : Json()},
                       {"moves", step.moves ? Json(*step.moves) : Json()},
                       {"estimatedSeconds", step.seconds ? Json(*step.seconds) : Json()}});
    }
    json["resources"].push_back(
        {{"kind", item.kind}, {"namespace", item.ns}, {"name", item.name}, {"steps", std::move(steps)}});
  }
  return json;
}

}  // namespace penstock::plan
