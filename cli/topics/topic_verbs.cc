// `penstock topics VERB`.
#include <fnmatch.h>

#include <unistd.h>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "cli/client/answer.h"
#include "cli/client/client_config.h"
#include "cli/client/session.h"
#include "cli/framework/columns.h"
#include "cli/framework/config_table.h"
#include "cli/framework/confirmation.h"
#include "cli/framework/verbs.h"
#include "cli/framework/words.h"
#include "cli/kube/names.h"
#include "cli/topics/record_deletion.h"
#include "cli/topics/topic_admin.h"
#include "cli/topics/topic_usage.h"
#include "cli/view/json.h"
#include "cli/view/top.h"
#include "kafka/client/configs.h"
#include "kafka/restore_configs.h"
#include "kafka/system_topics.h"
#include "operator/doctor/rules/cluster_state.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using nlohmann::json;

view::ClusterQuery whole_query(std::optional<Names> topics, base::Duration patience) {
  return {.topics = std::move(topics),
          .with_offsets = true,
          .with_sizes = true,
          .with_min_isr = true,
          .with_moves = true,
          .patience = patience};
}

void add_hint(Answer& answer, const std::string& line) {
  answer.hint += (answer.hint.empty() ? "" : "\n") + line;
}

// ERRORS: about the first that is missing or forbidden.
Task<Result<view::Cluster>> read_named_topics(Asked asked, view::ClusterQuery query) {
  const Names names = *query.topics;
  CO_TRY_ASSIGN(view::Cluster cluster, co_await view::read_cluster(asked.admin, std::move(query)));
  for (const std::string& name : names) {
    if (cluster.topic(name) != nullptr) continue;
    const auto gap = std::ranges::find(cluster.gaps, "topic " + name, &view::Gap::what);
    if (gap != cluster.gaps.end() && gap->why.code() != Errc::kNotFound)
      co_return fail(gap->why.context(gap->what));
    co_return fail(co_await no_such(asked.admin, "TOPIC", name));
  }
  co_return cluster;
}

// Returns an answer that says what was not read, and why the health that the metadata shows may be outdated.
Answer answer_with_caveats(const view::Cluster& cluster) {
  const std::vector<std::string> caveats = diagnosis::metadata_caveats(cluster);
  Answer answer{.json = {{"topics", json::array()}, {"state", caveats}}, .gaps = cluster.gaps};
  for (const std::string& caveat : caveats) add_hint(answer, printable(caveat) + ".");
  return answer;
}

struct TopicFilters {
  std::optional<std::int64_t> unused_ms;
  std::optional<kube::Credentials> unmanaged_in;
};

bool is_selected_by_name_and_health(const view::Topic& topic, const Options& options) {
  const Names& patterns = options.positional();
  const bool only_unhealthy = options.has("unhealthy");
  const auto matches = [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), topic.name.c_str(), 0) == 0;
  };
  const bool is_hidden = topic.is_internal && !options.has("internal") && !only_unhealthy;
  if (patterns.empty() ? is_hidden : std::ranges::none_of(patterns, matches)) return false;
  return !only_unhealthy || topic.is_restoring || topic.health() >= view::Health::kUnknown;
}

std::vector<std::string> topic_list_row(const view::Topic& topic) {
  return {topic.name,
          std::to_string(topic.partitions.size()),
          std::to_string(topic.replication_factor()),
          number_text(topic.records()),
          size_text(topic.bytes()),
          fmt::format("{}{}", view::health_name(topic.health()),
                      topic.is_restoring ? ", restore incomplete" : "")};
}

// Topics of unknown use stay out of the table and out of "topics", from which scripts take what they delete.
Task<> list_unused_topics(Asked asked, const view::Cluster& cluster, std::vector<const view::Topic*> topics,
                          std::int64_t age_ms, Answer& answer) {
  const view::ClusterTraffic traffic = co_await view::read_current_traffic(asked.admin, cluster);
  for (const view::Gap& gap : traffic.gaps) view::add_gap(answer.gaps, gap);
  const std::int64_t since_ms = time_before_reports(traffic, age_ms);
  view::ConfigQuery owners{.keys = {std::string(kafka::kReadOnlyConfig)}, .patience = asked.patience};
  Names unknown;
  for (const view::Topic* topic : topics) {
    const view::TopicUse::Verdict verdict = view::use_of(*topic, traffic).since(since_ms);
    if (verdict == view::TopicUse::Verdict::kUnknown) unknown.push_back(topic->name);
    if (verdict == view::TopicUse::Verdict::kUnused) owners.names.push_back(topic->name);
  }
  Columns table({"NAME", "PARTITIONS", "REPLICAS", "RECORDS", "SIZE", "HEALTH", "LAST-WRITE", "LAST-READ"});
  // A mirror or a restore writes without a client, and makes its topic read-only.
  for (const view::Configs& configs : co_await view::read_configs(asked.admin, std::move(owners))) {
    if (configs.error) unknown.push_back(configs.name);
    if (configs.error || !configs.text(kafka::kReadOnlyConfig).empty()) continue;
    const view::Topic& topic = *cluster.topic(configs.name);
    const view::TopicUse use = view::use_of(topic, traffic);
    add_use_json(use, answer.json["topics"].emplace_back(view::summary_of(topic)));
    std::vector<std::string> row = topic_list_row(topic);
    row.push_back(last_use_text(use.last_write_ms, use));
    row.push_back(last_use_text(use.last_read_ms, use));
    table.add(std::move(row));
  }
  answer.text = table.text();
  std::ranges::sort(unknown);
  answer.json["unknownUse"] = unknown;
  if (unknown.empty()) co_return;
  add_hint(answer,
           fmt::format("The use of {} is unknown: {}.\nA topic counts as unused only if all its replicas "
                       "have observed the whole period, and you may read its configs.",
                       counted(std::ssize(unknown), "topic"), diagnosis::some_of(unknown)));
}

Task<Result<Answer>> list_topics_verb(Asked asked, TopicFilters filters) {
  CO_TRY_ASSIGN(const view::Cluster cluster,
                co_await view::read_cluster(asked.admin, whole_query({}, asked.patience)));
  // A KafkaTopic exists before the operator creates its topic, so the KafkaTopics are read second.
  std::set<std::string> managed;
  if (filters.unmanaged_in) {
    CO_TRY_ASSIGN(managed, co_await read_managed_topics(asked, *filters.unmanaged_in, cluster.id));
  }
  const bool is_filtered = filters.unused_ms || filters.unmanaged_in;
  std::vector<const view::Topic*> topics;
  for (const view::Topic& topic : cluster.topics) {
    // The brokers use these without a client or a KafkaTopic. Metadata does not mark the second as internal.
    const bool is_of_brokers = topic.is_internal || topic.name == kafka::kRemoteMetadataTopic;
    if ((is_filtered && is_of_brokers) || managed.contains(topic.name)) continue;
    if (is_selected_by_name_and_health(topic, asked.options)) topics.push_back(&topic);
  }
  Answer answer = answer_with_caveats(cluster);
  if (filters.unused_ms) {
    co_await list_unused_topics(asked, cluster, std::move(topics), *filters.unused_ms, answer);
    co_return answer;
  }
  Columns table({"NAME", "PARTITIONS", "REPLICAS", "RECORDS", "SIZE", "HEALTH"});
  for (const view::Topic* topic : topics) {
    if (asked.format != Format::kTable) answer.json["topics"].push_back(view::summary_of(*topic));
    table.add(topic_list_row(*topic));
  }
  answer.text = table.text();
  if (topics.empty() && asked.options.positional().empty() && !asked.options.has("unhealthy") && !is_filtered)
    add_hint(answer, fmt::format("No topics found that you are authorized to see. To create one, run {}.",
                                 command_line("topics create NAME")));
  co_return answer;
}

Result<int> run_list_topics(const Options& options) {
  TopicFilters filters;
  if (const auto age = options.value("unused")) {
    const auto age_ms = parse_age_ms(*age);
    if (!age_ms)
      return fail(Errc::kInvalidArgument,
                  fmt::format("invalid value '{}' for --unused: expected an age such as 30d or 12h", *age));
    filters.unused_ms = *age_ms;
  }
  if (options.has("unmanaged")) {
    auto credentials = credentials_of(options);
    if (!credentials) return fail(credentials.error().context("--unmanaged requires access to Kubernetes"));
    filters.unmanaged_in = std::move(*credentials);
  }
  return run_answer(options, "reading topics", [&](Asked asked) { return list_topics_verb(asked, filters); });
}

std::string topic_text(const view::Topic& topic, const view::TopicUse& use, const view::Configs& configs) {
  std::string text = fmt::format("Topic {} ({}): {}, {}", topic.name, topic.id.to_string(),
                                 counted(std::ssize(topic.partitions), "partition"),
                                 counted(static_cast<std::int64_t>(topic.replication_factor()), "replica"));
  if (topic.min_isr) text += fmt::format(", min.insync.replicas={}", *topic.min_isr);
  if (topic.is_restoring)
    text +=
        "\nIts restore is incomplete, so it may lack records and rejects producers. If the restore has "
        "failed, repeat it.";
  if (!topic.is_internal)
    text += fmt::format("\nLast write: {}\nLast read: {}", last_use_text(use.last_write_ms, use),
                        last_use_text(use.last_read_ms, use));
  Columns table({"PARTITION", "LEADER", "REPLICAS", "IN-SYNC", "START", "END", "SIZE", "HEALTH"});
  for (const view::Partition& one : topic.partitions) {
    std::string health(view::health_name(topic.health_of(one)));
    if (!one.adding.empty()) health += ", adding " + ids_text(one.adding);
    if (!one.removing.empty()) health += ", removing " + ids_text(one.removing);
    table.add({std::to_string(one.index), number_text(one.leader), ids_text(one.replicas),
               ids_text(one.in_sync), number_text(one.start_offset), number_text(one.end_offset),
               size_text(one.bytes()), health});
  }
  return fmt::format("{}\n\n{}{}", text, table.text(), config_section(configs));
}

Task<Result<Answer>> describe_topics(Asked asked) {
  const Names& names = asked.options.positional();
  CO_TRY_ASSIGN(const view::Cluster cluster,
                co_await read_named_topics(asked, whole_query(names, asked.patience)));
  const auto configs = co_await view::read_configs(
      asked.admin, {.names = names, .patience = asked.patience, .without_defaults = true});
  const view::ClusterTraffic traffic = co_await view::read_current_traffic(asked.admin, cluster);
  Answer answer = answer_with_caveats(cluster);
  for (std::size_t i = 0; i < names.size(); ++i) {
    const view::Topic& topic = *cluster.topic(names[i]);
    if (configs[i].error) view::add_gap(answer.gaps, {"configs", {}, *configs[i].error});
    const view::TopicUse use = topic.is_internal ? view::TopicUse() : view::use_of(topic, traffic);
    answer.text += (i == 0 ? "" : "\n") + topic_text(topic, use, configs[i]);
    json one = view::json_of(topic);
    add_use_json(use, one);
    one["configs"] = configs_json(configs[i]);
    answer.json["topics"].push_back(std::move(one));
  }
  if (std::ranges::any_of(cluster.topics,
                          [](const view::Topic& one) { return one.health() >= view::Health::kUnknown; }))
    add_hint(answer, fmt::format("Run {} to check for unavailable brokers.", command_line("brokers list")));
  co_return answer;
}

// So that the next command finds it: the controller answers before the brokers have heard.
Task<std::optional<view::Topic>> wait_until_served(Asked asked, std::string name, std::int32_t partitions) {
  const base::MonoTime deadline = asked.reactor.now() + 3 * asked.patience;
  do {
    view::ClusterQuery query{.topics = Names{name}, .with_offsets = true, .patience = asked.patience};
    const auto cluster = co_await view::read_cluster(asked.admin, std::move(query));
    if (!cluster) break;
    const view::Topic* topic = cluster->topic(name);
    if (topic != nullptr && std::ssize(topic->partitions) >= partitions && topic->records()) co_return *topic;
    // Who may create it need not be allowed to see it.
    if (!cluster->gaps.empty() && cluster->gaps.front().why.code() == Errc::kPermissionDenied) break;
    (void)co_await aio::sleep_for(asked.reactor, base::milliseconds(50));
  } while (asked.reactor.now() < deadline);
  co_return std::nullopt;
}

Task<Result<Answer>> create_verb(Asked asked, TopicRequest request) {
  Answer answer{.json = {{"created", json::array()}}};
  for (const std::string& name : asked.options.positional()) {
    request.topic = name;
    const auto is_new = co_await create_topic(asked.admin, request);
    if (!is_new && is_new.error().code() == Errc::kAlreadyExists) {
      answer.failures.emplace_back(
          Errc::kAlreadyExists,
          fmt::format("topic '{}' already exists.\n"
                      "Run {} to inspect it, or add --if-not-exists to ignore this error.",
                      name, command_line("topics describe", name)));
    } else if (!is_new) {
      answer.failures.push_back(is_new.error().context("topic " + name));
    } else if (!*is_new) {
      answer.text += fmt::format("Topic {} already exists and was not changed.\n", name);
    } else {
      answer.json["created"].push_back(name);
      const auto topic = co_await wait_until_served(asked, name, 1);
      answer.text +=
          !topic
              ? fmt::format("Created topic {}, but could not confirm that its partitions are online.\n", name)
              : fmt::format("Created topic {}: {}, {}.\n", name,
                            counted(std::ssize(topic->partitions), "partition"),
                            counted(static_cast<std::int64_t>(topic->replication_factor()), "replica"));
    }
  }
  co_return answer;
}

Task<Result<Answer>> grow(Asked asked, TopicRequest request) {
  const std::string& name = asked.options.positional().front();
  CO_TRY_ASSIGN(const view::Cluster cluster,
                co_await read_named_topics(asked, {.topics = Names{name}, .patience = asked.patience}));
  const view::Topic& topic = *cluster.topic(name);
  const auto before = static_cast<std::int32_t>(topic.partitions.size());
  const std::int32_t after = *request.partitions;
  if (after < before) {
    co_return fail(
        Errc::kInvalidArgument,
        fmt::format("topic {} has {} partitions, and the partition count cannot be reduced.\n"
                    "Create a new topic with {}, and copy the records to it.",
                    name, before, command_line(fmt::format("topics create NAME --partitions {}", after))));
  }
  Answer answer{fmt::format("Topic {} has {}.\n", name, counted(after, "partition")),
                {{"name", name}, {"partitionsBefore", before}, {"partitionCount", after}}};
  if (after == before) co_return answer;
  CO_TRY(co_await grow_topics(asked.admin, {{name, topic.id, before}}, std::move(request)));
  (void)co_await wait_until_served(asked, name, after);
  answer.hint = "New records may now go to a different partition than earlier records with the same key.";
  co_return answer;
}

// If one name is wrong, others may be too: then nothing is deleted.
Task<Result<view::Cluster>> read_deletable_topics(Asked asked, bool with_offsets) {
  const view::ClusterQuery query{
      .topics = asked.options.positional(), .with_offsets = with_offsets, .patience = asked.patience};
  CO_TRY_ASSIGN(view::Cluster cluster, co_await read_named_topics(asked, query));
  for (const view::Topic& topic : cluster.topics) {
    if (topic.is_internal)
      co_return fail(
          Errc::kInvalidArgument,
          fmt::format(
              "cannot delete the internal topic {}: consumer group or transaction state would be lost",
              topic.name));
  }
  co_return cluster;
}

Task<Result<Answer>> empty_topics(Asked asked) {
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await read_deletable_topics(asked, true));
  // The brokers decide, but this keeps a refusal of one topic from following the emptying of another.
  const view::ConfigQuery policies{.names = asked.options.positional(), .keys = {"cleanup.policy"}};
  for (const view::Configs& one : co_await view::read_configs(asked.admin, policies)) {
    if (!one.error && !one.text("cleanup.policy").contains("delete"))
      co_return fail(
          Errc::kInvalidArgument,
          fmt::format("nothing was deleted, because the cleanup.policy of topic {} lacks delete", one.name));
  }
  // The offsets are fixed first, so that a retry deletes no record that arrives later.
  view::Offsets ends;
  for (const view::Topic& topic : cluster.topics) {
    for (const view::Partition& one : topic.partitions) {
      if (!one.end_offset)
        co_return fail(Errc::kUnavailable,
                       fmt::format("nothing was deleted, because the end of partition {}-{} is unknown",
                                   topic.name, one.index));
      ends[{topic.name, one.index}] = *one.end_offset;
    }
  }
  const DeletionResults results = co_await delete_records(asked.admin, asked.reactor, std::move(ends),
                                                          3 * asked.patience, 3 * asked.patience);
  Answer answer{.json = {{"emptied", json::array()}}};
  for (const view::Topic& topic : cluster.topics) {
    const auto failed = std::ranges::find_if(
        topic.partitions, [&](const view::Partition& one) { return !results.at({topic.name, one.index}); });
    if (failed == topic.partitions.end()) {
      answer.text += fmt::format("Emptied topic {}.\n", topic.name);
      answer.json["emptied"].push_back(topic.name);
      continue;
    }
    const base::Error& error = results.at({topic.name, failed->index}).error();
    answer.failures.push_back(error.context(fmt::format("partition {}-{}", topic.name, failed->index)));
    if (error.code() == Errc::kInvalidArgument)
      answer.hint =
          "A topic can be emptied only if its cleanup.policy includes delete, and it is not read-only.";
  }
  co_return answer;
}

Task<Result<Answer>> erase_topics(Asked asked) {
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await read_deletable_topics(asked, false));
  Answer answer{.json = {{"deleted", json::array()}}};
  for (const view::Topic& topic : cluster.topics) {
    const auto done = co_await delete_topics(asked.admin, {{topic.name, topic.id, 0}});
    if (!done) answer.failures.push_back(done.error().context("topic " + topic.name));
    if (!done) continue;
    answer.text += fmt::format("Deleted topic {}.\n", topic.name);
    answer.json["deleted"].push_back(topic.name);
  }
  co_return answer;
}

Result<TopicRequest> read_request(const Options& options) {
  TopicRequest request;
  TRY_ASSIGN(const auto partitions, options.number("partitions", 1, INT32_MAX));
  TRY_ASSIGN(const auto factor, options.number("replication-factor", 1, INT16_MAX));
  TRY_ASSIGN(const auto configs, properties_of(options, {}, {"config"}));
  if (partitions) request.partitions = static_cast<std::int32_t>(*partitions);
  if (factor) request.replication_factor = static_cast<std::int16_t>(*factor);
  request.configs.assign(configs.begin(), configs.end());
  request.if_not_exists = options.has("if-not-exists");
  return request;
}

Result<int> run_create(const Options& options) {
  TRY_ASSIGN(const TopicRequest request, read_request(options));
  return run_answer(options, "creating", [&](Asked asked) { return create_verb(asked, request); });
}

Result<int> run_grow(const Options& options) {
  TRY_ASSIGN(const TopicRequest request, read_request(options));
  if (!request.partitions)
    return fail(Errc::kInvalidArgument,
                "--partitions N is required: specify the new total number of partitions");
  return run_answer(options, "adding partitions", [&](Asked asked) { return grow(asked, request); });
}

constexpr OptionSpec kListTopicsOptions[] = {
    {"internal", "", "Include internal topics."},
    {"unhealthy", "",
     "Show only topics that have offline or under-replicated partitions, or an incomplete restore."},
    {"unused", "AGE", "Show only topics that no client has written or read for this long, such as 30d."},
    {"unmanaged", "", "Show only topics that have no KafkaTopic."},
    PENSTOCK_SHOW_OPTIONS,
};
constexpr OptionSpec kShowTopicsOptions[] = {PENSTOCK_SHOW_OPTIONS};
constexpr OptionSpec kCreateOptions[] = {
    {"partitions", "N", "Number of partitions (default: the cluster's num.partitions).", 'p'},
    {"replication-factor", "N",
     "Number of replicas of each partition (default: the cluster's default.replication.factor).", 'r'},
    {"config", "KEY=VALUE", "Topic config to set. Repeatable.", 'c', true},
    {"if-not-exists", "", "Succeed if a topic already exists."},
    PENSTOCK_CHANGE_OPTIONS,
};
constexpr OptionSpec kGrowOptions[] = {{"partitions", "N", "New total number of partitions.", 'p'},
                                       PENSTOCK_CHANGE_OPTIONS};
// Without a terminal it does not ask, so scripts need no --yes.
Result<> confirm_for_topics(const Options& options, std::string_view before, std::string_view after) {
  if (options.has("yes") || ::isatty(STDIN_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1) return {};
  const auto& names = options.positional();
  return confirm_permanent_deletion(fmt::format("{}{} {}{}", before, names.size() == 1 ? "topic" : "topics",
                                                fmt::join(names, ", "), after));
}

Result<int> run_delete_topics(const Options& options) {
  TRY(confirm_for_topics(options, "", " with all records"));
  return run_answer(options, "deleting", erase_topics);
}

Result<int> run_empty_topics(const Options& options) {
  TRY(confirm_for_topics(options, "all records of ", ""));
  return run_answer(options, "deleting records", empty_topics);
}

constexpr OptionSpec kDeleteTopicsOptions[] = {{"yes", "", "Do not ask for confirmation on a terminal.", 'y'},
                                               PENSTOCK_CHANGE_OPTIONS};

constexpr Verb kTopicVerbs[] = {
    {"list", "[TOPIC...]", "List topics with their size and health.",
     "TOPIC may contain the wildcards * and ?. RECORDS is the end offset minus the start offset, summed over "
     "all\n"
     "partitions. SIZE counts one replica of each partition.\n\n"
     "--unused and --unmanaged omit internal topics. Topics whose use is unknown are not listed as unused,\n"
     "but on standard error, or under unknownUse in JSON.",
     kListTopicsOptions, run_list_topics},
    {"describe", "TOPIC...", "Show a topic's partitions, replicas, offsets, last use and configs.", "",
     kShowTopicsOptions,
     [](const Options& options) { return run_answer(options, "reading topics", describe_topics); }},
    {"create", "NAME...", "Create topics and wait until their partitions are online.",
     "example:\n  penstock topics create orders -p 6 -c retention.ms=86400000", kCreateOptions, run_create},
    {"grow", "TOPIC", "Add partitions to a topic.", "", kGrowOptions, run_grow},
    {"empty", "TOPIC...", "Permanently delete all records of topics, and keep the topics.",
     "Offsets continue where they were. Records that arrive while the command runs may stay.",
     kDeleteTopicsOptions, run_empty_topics},
    {"delete", "TOPIC...", "Permanently delete topics and all their records.",
     "Names are matched exactly. If any of the topics does not exist, nothing is deleted. If a KafkaTopic "
     "manages\n"
     "the topic, the operator recreates it empty. Delete the KafkaTopic instead.",
     kDeleteTopicsOptions, run_delete_topics},
};

}  // namespace

std::span<const Verb> topic_verbs() { return kTopicVerbs; }

}  // namespace penstock::cli
