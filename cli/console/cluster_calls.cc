#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/client/detour.h"
#include "cli/console/calls.h"
#include "cli/console/reassignments.h"
#include "cli/framework/command.h"
#include "cli/transactions/transaction_holders.h"
#include "operator/doctor/rules/forms.h"
#include "operator/doctor/rules/words.h"

namespace penstock::console {

using base::Errc;
using base::fail;
using view::Health;

namespace {

constexpr std::size_t kMapPartitionsMax = 400;
constexpr std::size_t kBusiestMax = 6;
constexpr std::int64_t kHoldingMs = 5000;

Json or_null(std::optional<double> number) { return number ? Json(*number) : Json(); }

// min.insync.replicas and sizes cost too much to ask of all topics, and matter only of those in trouble.
aio::Task<> look_closer(kafka::AdminClient& admin, view::Cluster& cluster, bool with_sizes) {
  std::vector<std::string> names;
  for (const view::Topic& topic : cluster.topics) {
    if (topic.health() != Health::kHealthy) names.push_back(topic.name);
  }
  const auto configs = co_await view::read_configs(admin, {.names = names, .keys = {"min.insync.replicas"}});
  const auto own = [&cluster](const std::string& name) {
    return const_cast<view::Topic*>(cluster.topic(name));
  };
  for (const view::Configs& one : configs) own(one.name)->min_isr = one.number("min.insync.replicas");
  if (!with_sizes || cluster.topics.empty()) co_return;
  std::erase_if(names, [&](const std::string& name) {
    return std::ranges::none_of(own(name)->partitions, &view::Partition::is_moving);
  });
  const auto sized = co_await view::read_cluster(admin, {.topics = names, .with_sizes = true});
  if (!sized) co_return;
  for (const view::Gap& gap : sized->gaps) view::add_gap(cluster.gaps, gap);
  for (view::Broker& broker : cluster.brokers) {
    if (const view::Broker* told = sized->broker(broker.id)) {
      broker.log_dirs = told->log_dirs;
    }
  }
  for (const view::Topic& topic : sized->topics) {
    for (view::Partition& partition : own(topic.name)->partitions) {
      if (const auto* told = topic.partition(partition.index)) partition.replica_bytes = told->replica_bytes;
    }
  }
}

// The worst first; among equals, people's topics before Kafka's own.
Json map_of(const view::Cluster& cluster) {
  Json map = Json::array();
  for (int health = static_cast<int>(Health::kOffline); health >= 0; --health) {
    for (const bool is_internal : {false, true}) {
      for (const view::Topic& topic : cluster.topics) {
        if (topic.is_internal != is_internal) continue;
        view::Topic shown{.name = topic.name, .min_isr = topic.min_isr};
        for (const view::Partition& partition : topic.partitions) {
          if (topic.health_of(partition) == Health(health) &&
              map.size() + shown.partitions.size() < kMapPartitionsMax)
            shown.partitions.push_back(partition);
        }
        if (shown.partitions.empty()) continue;
        Json json = view::json_of(shown);
        for (Json& partition : json["partitions"]) {
          partition["topic"] = topic.name;
          map.push_back(std::move(partition));
        }
      }
    }
  }
  return map;
}

// Only of topics that the brokers have named to this user.
Json busiest_of(const view::Cluster& cluster, const History& history) {
  std::multimap<double, const view::Topic*> ranked;
  for (const view::Topic& topic : cluster.topics) {
    if (!topic.is_internal)
      ranked.emplace(-history.traffic_of(topic.name).value_or(Traffic()).bytes_in, &topic);
    if (ranked.size() > kBusiestMax) ranked.erase(std::prev(ranked.end()));
  }
  Json busiest = Json::array();
  for (const auto& [rank, topic] : ranked) {
    Json one = {{"name", topic->name}};
    if (const auto traffic = history.traffic_of(topic->name)) {
      one["bytesIn"] = traffic->bytes_in;
      one["recordsIn"] = traffic->records_in;
    }
    busiest.push_back(std::move(one));
  }
  return busiest;
}

Json samples_of(const History& history) {
  Json json;
  for (const Sample& sample : history.samples()) {
    json["atMs"].push_back(sample.at_ms);
    json["bytesIn"].push_back(sample.traffic ? Json(sample.traffic->bytes_in) : Json());
    json["bytesOut"].push_back(sample.traffic ? Json(sample.traffic->bytes_out) : Json());
    json["recordsIn"].push_back(sample.traffic ? Json(sample.traffic->records_in) : Json());
    json["produceMedianMs"].push_back(or_null(sample.produce_median_ms));
    json["produceP99Ms"].push_back(or_null(sample.produce_p99_ms));
    json["lag"].push_back(or_null(sample.lag));
  }
  return json;
}

Json mirrors_json(const diagnosis::MirrorsMetrics& mirrors) {
  Json json = Json::array();
  for (const auto& [name, mirror] : mirrors)
    json.push_back({{"name", name},
                    {"lagRecords", mirror.lag_records},
                    {"lagMs", mirror.lag_ms},
                    {"problems", mirror.problems},
                    {"paused", mirror.is_paused}});
  return json;
}

Json gaps_json(const diagnosis::AccountMetrics& accounts) {
  Json json = Json::array();
  for (const auto& [topic, backup] : accounts.unfinished_topics)
    json.push_back({{"kind", "Restore"},
                    {"name", backup},
                    {"item", "Topic/" + topic},
                    {"state", accounts.is_restore_running ? "Restoring" : "Unfinished"}});
  for (const diagnosis::AccountGap& gap : accounts.gaps)
    json.push_back({{"kind", gap.is_of_mirror ? "Mirror" : "Restore"},
                    {"name", gap.name},
                    {"item", gap.item},
                    {"state", gap.state}});
  return json;
}

// Returns null if the brokers report no use of an object store.
Json object_storage_json(const diagnosis::ObjectStorageMetrics& metrics, std::int64_t now_ms) {
  const bool is_used = metrics.is_failing || metrics.has_transfers || metrics.last_backup_ms ||
                       metrics.checked_ms || metrics.upload_lag_bytes > 0 || metrics.errors() > 0;
  if (!is_used) return nullptr;
  const auto age = [now_ms](std::optional<std::int64_t> time_ms) {
    return time_ms ? Json(std::max<std::int64_t>(now_ms - *time_ms, 0)) : Json();
  };
  return {{"failing", metrics.is_failing},
          {"uploadLagBytes", metrics.upload_lag_bytes},
          {"errors", metrics.errors_by_fault},
          {"checkAgeMs", age(metrics.checked_ms)},
          {"backupAgeMs", age(metrics.last_backup_ms)}};
}

// Returns a command that reaches the console's cluster from the user's shell.
std::string transactions_command(const Call& call, const std::string& words) {
  const std::string where = cli::detour_bootstrap()
                                ? cli::detour_words()
                                : " --bootstrap-server " + diagnosis::shell_word(call.session.address());
  return fmt::format("{} transactions {}{}{}", cli::program_name(), words, where, call.login_options);
}

}  // namespace

Answer cluster_call(const Call& call) {
  const bool with_map = value_in(call.values, "withMap") == true;
  view::ClusterQuery query{
      .with_contact = true, .with_moves = call.may_describe, .with_quorum = call.may_describe};
  CO_TRY_ASSIGN(auto cluster, co_await view::read_cluster(call.admin, query));
  if (cluster.topics.empty() && call.may_describe && !cluster.lacks_controller) {
    // Only the log directories show whether there are no topics, or ACLs hide them.
    query.with_sizes = true;
    CO_TRY_ASSIGN(cluster, co_await view::read_cluster(call.admin, query));
  }
  const bool is_reassigning = std::ranges::any_of(cluster.topics, [](const view::Topic& topic) {
    return std::ranges::any_of(topic.partitions, &view::Partition::is_moving);
  });
  co_await look_closer(call.admin, cluster, (with_map || is_reassigning) && call.may_describe);
  Json json = {{"gaps", view::json_of(cluster.gaps)},
               {"busiest", busiest_of(cluster, call.watcher.history())}};
  const diagnosis::Verdict verdict = diagnosis::judge(diagnosis::state_of(cluster));
  json["verdict"] = {{"level", diagnosis::level_name(verdict.level)}, {"statements", verdict.statements}};
  Json& brokers = json["brokers"] = Json::array();
  for (const view::Broker& broker : cluster.brokers) brokers.push_back(view::json_of(broker));
  if (cluster.quorum) json["quorum"] = view::json_of(*cluster.quorum);
  if (with_map) json["map"] = map_of(cluster);
  std::map<Health, std::size_t> counts = {{Health::kHealthy, 0}};
  std::size_t topics = 0;
  std::size_t partitions = 0;
  for (const view::Topic& topic : cluster.topics) {
    topics += topic.is_internal ? 0 : 1;
    partitions += topic.partitions.size();
    for (const view::Partition& partition : topic.partitions) ++counts[topic.health_of(partition)];
  }
  for (const auto& [health, count] : counts)
    json["partitions"][std::string(view::health_name(health))] = count;
  if (is_reassigning) json["reassignments"] = reassignments_json(cluster);
  if (call.may_describe) json["balancing"] = co_await call.balancing.read(cluster.id);
  json["mayDescribe"] = call.may_describe;
  json["topicCount"] = topics;
  json["partitionCount"] = partitions;
  co_return json;
}

Answer pulse_call(const Call& call) {
  Json json = {{"sinceMs", call.watcher.since_ms()}};
  if (!call.may_describe) {
    json["note"] =
        "Cluster-wide charts and events require the Describe permission on the cluster. Charts for "
        "individual topics and groups are on their own pages.";
    co_return json;
  }
  const History& history = call.watcher.history();
  const std::string& trouble = call.watcher.trouble();
  if (trouble.empty() || history.read_brokers() > 0) {
    json["samples"] = samples_of(history);
    json["objectStorage"] = object_storage_json(history.object_storage(), call.reactor.wall_ms());
    json["mirrors"] = mirrors_json(history.mirrors());
    json["accountGaps"] = gaps_json(history.accounts());
    if (!trouble.empty())
      json["note"] = "The charts are incomplete. Failed to read the metrics of " + trouble;
  } else {
    json["note"] =
        "Failed to read the brokers' metrics (" + trouble +
        "). Set their addresses with --metrics. Charts for individual topics and groups work without them.";
  }
  Json& events = json["events"] = Json::array();
  for (auto event = history.events().rbegin(); event != history.events().rend(); ++event)
    events.push_back({{"atMs", event->at_ms}, {"tone", event->tone}, {"text", event->text}});
  co_return json;
}

Answer findings_call(const Call& call) {
  co_return diagnosis::report_json(
      call.may_describe ? co_await call.session.examine(call.reactor, call.balancing.is_managed(),
                                                        call.balancing.is_continuous(), call.login_options)
                        : diagnosis::Report());
}

Answer configs_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string name, needed_text(call.values, "name"));
  const auto owner =
      text_in(call.values, "owner") == "broker" ? view::ConfigOwner::kBroker : view::ConfigOwner::kTopic;
  const auto told =
      co_await view::read_configs(call.admin, {.owner = owner, .names = {name}, .with_synonyms = true});
  if (told[0].error) co_return fail(told[0].error->context("Configs"));
  Json json;
  Json& configs = json["configs"] = Json::array();
  for (const view::Config& config : told[0].configs) configs.push_back(view::json_of(config));
  co_return json;
}

Answer groups_call(const Call& call) {
  CO_TRY_ASSIGN(const auto told, co_await view::read_groups(call.admin, {}));
  Json json = {{"gaps", view::json_of(told.gaps)}};
  Json& groups = json["groups"] = Json::array();
  for (const view::Group& group : told.groups) groups.push_back(view::summary_of(group));
  co_return json;
}

Answer group_call(const Call& call) {
  CO_TRY_ASSIGN(const std::string id, needed_text(call.values, "id"));
  CO_TRY_ASSIGN(const auto told, co_await view::read_groups(call.admin, {.ids = std::vector{id}}));
  const view::Group* group = told.group(id);
  if (group == nullptr && !told.gaps.empty()) co_return fail(told.gaps[0].why);
  if (group == nullptr)
    co_return fail(Errc::kNotFound, "The group does not exist, or you are not authorized to describe it.");
  Json json = view::json_of(*group);
  json["gaps"] = view::json_of(told.gaps);
  co_return json;
}

Answer transactions_call(const Call& call) {
  CO_TRY_ASSIGN(const auto listed, co_await cli::list_transactions(call.admin, {}));
  CO_TRY_ASSIGN(const auto open, co_await cli::find_holders(call.admin, kHoldingMs, call.reactor.wall_ms(),
                                                            call.may_describe));
  Json json = {{"unanswered", open.unanswered}, {"unreadable", open.unreadable}};
  Json& ids = json["ids"] = Json::array();
  for (const cli::ListedTransaction& one : listed) {
    ids.push_back({{"id", one.transactional_id},
                   {"state", one.state},
                   {"producerId", one.producer_id},
                   {"coordinator", one.coordinator}});
  }
  Json& holders = json["holders"] = Json::array();
  for (const cli::Holder& holder : open.found) {
    Json one = {{"topic", holder.where.topic},
                {"partition", holder.where.partition},
                {"startOffset", holder.start_offset},
                {"waiting", holder.waiting},
                {"ageMs", call.reactor.wall_ms() - holder.since_ms},
                {"producerId", holder.producer_id}};
    if (holder.transaction) {
      one["transactionalId"] = holder.transaction->transactional_id;
      one["timeoutMs"] = holder.transaction->timeout_ms;
      if (holder.transaction->state == "Ongoing")
        one["remedy"] =
            transactions_command(call, "forceTerminateTransaction --transactional-id " +
                                           diagnosis::shell_word(holder.transaction->transactional_id));
    } else if (holder.why_unknown) {
      one["whyUnknown"] = *holder.why_unknown;
    } else {
      one["remedy"] =
          transactions_command(call, fmt::format("abort --topic {} --partition {} --start-offset {}",
                                                 diagnosis::shell_word(holder.where.topic),
                                                 holder.where.partition, holder.start_offset));
    }
    holders.push_back(std::move(one));
  }
  co_return json;
}

}  // namespace penstock::console
