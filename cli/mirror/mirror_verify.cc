#include "cli/mirror/mirror_verify.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/aio/asio_reactor.h"
#include "base/aio/asio_transport.h"
#include "cli/framework/columns.h"
#include "cli/framework/refuse.h"
#include "cli/framework/words.h"
#include "cli/mirror/mirror_options.h"
#include "cli/mirror/mirror_status.h"
#include "kafka/client/cluster.h"
#include "kafka/client/configs.h"
#include "kafka/client/partition_reader.h"
#include "kafka/login/tool_security.h"
#include "kafka/mirror/partition_comparison.h"
#include "kafka/mirror/source_settings.h"

namespace penstock::cli {

namespace {

const char* comparison_result(const mirror::Comparison& found) {
  if (found.difference) return "Different";
  if (found.not_copied > 0) return "Behind";
  return found.not_compared > 0 ? "Partial" : "Equal";
}

// Returns what keeps a copy from catching up. A pause and a promotion are intended, and do not count.
std::optional<std::string> copy_obstacle(const MirrorStatus& status, const mirror::TopicState& topic) {
  const auto text = [](const mirror::Problem& problem) {
    return fmt::format("{}: {}", problem.reason, printable(problem.message));
  };
  const bool is_promoted = topic.phase == mirror::kPromoting || topic.phase == mirror::kPromoted;
  if (is_promoted && !topic.is_following()) return std::nullopt;
  if (topic.problem) return text(*topic.problem);
  if (status.revision.empty()) return "the mirror was deleted";
  if (topic.is_lag_unknown && !status.state.problems.empty()) return text(status.state.problems.front());
  return std::nullopt;
}

aio::Task<base::Result<mirror::Comparison>> compare_topic(kafka::AdminClient& source,
                                                          kafka::AdminClient& local, const std::string& name,
                                                          const mirror::TopicState& state,
                                                          std::int64_t last) {
  CO_TRY_ASSIGN(const auto configs,
                co_await view::describe_configs(local, {.names = {name}, .keys = {"cleanup.policy"}}));
  if (configs[0].error) co_return base::fail(*configs[0].error);
  const bool is_compacted = configs[0].text("cleanup.policy").contains("compact");
  CO_TRY_ASSIGN(const view::Topic copy, co_await view::describe_topic(local, name));
  CO_TRY_ASSIGN(const view::Topic original, co_await view::describe_topic(source, name));
  const std::size_t partitions =
      state.promotion ? state.promotion->fork_offsets.size() : copy.partitions.size();
  base::SystemRandom random;
  mirror::ComparisonOptions options{
      .is_compacted = is_compacted, .count = last, .key_seed = {random.next(), random.next()}};
  mirror::Comparison total;
  for (std::size_t i = 0; i < partitions && !total.difference; ++i) {
    const auto index = static_cast<std::int32_t>(i);
    const kafka::PartitionReader theirs(source, {name, index});
    const kafka::PartitionReader ours(local, {name, index});
    if (state.promotion) options.fork_offset = state.promotion->fork_offsets[i];
    const auto compared = co_await mirror::compare_partition(theirs, ours, options);
    if (!compared)
      co_return base::fail(compared.error().context(fmt::format("failed to compare partition {}", i)));
    const mirror::Comparison& one = *compared;
    total.equal += one.equal;
    total.on_one_side += one.on_one_side;
    total.not_copied += one.not_copied;
    total.not_compared += one.not_compared;
    if (one.difference) total.difference = fmt::format("in partition {}, {}", i, *one.difference);
  }
  for (std::size_t i = partitions; i < original.partitions.size(); ++i) {
    const kafka::PartitionReader added(source, {name, static_cast<std::int32_t>(i)});
    CO_TRY_ASSIGN(const std::int64_t start, co_await added.list_offset(kafka::LogBound::kStart));
    CO_TRY_ASSIGN(const std::int64_t end, co_await added.list_offset(kafka::LogBound::kEnd));
    total.not_copied += end - start;
  }
  co_return total;
}

// The mirror's state lacks the topics that the source has created while it was paused, or since its last
// check.
mirror::MirrorState with_selected_topics(const view::Cluster& source, const MirrorStatus& status) {
  mirror::MirrorState state = status.state;
  const auto add = [&](const std::string& name) {
    if (status.spec && status.spec->selects(name) && !state.topics.contains(name))
      state.topics[name].phase = mirror::kNotMirrored;
  };
  for (const view::Topic& topic : source.topics) add(topic.name);
  for (const auto& [name, error] : source.refused) add(name);
  return state;
}

aio::Task<base::Result<Answer>> compare_topics(Asked asked, kafka::AdminClient& source,
                                               const MirrorStatus& status) {
  CO_TRY_ASSIGN(const auto last, asked.options.number("last", 1, INT64_MAX));
  const auto cluster = co_await view::describe_topics(source, {});
  if (!cluster)
    co_return base::fail(
        base::Errc::kUnavailable,
        "failed to reach the source. Check --source and --source-config: " + cluster.error().what());
  if (cluster->id != status.state.source_cluster_id)
    co_return refuse(fmt::format("that address has the cluster ID {}, but the mirror's source has {}",
                                 cluster->id, status.state.source_cluster_id));
  const mirror::Patterns patterns =
      asked.options.has("topic") ? patterns_of(asked.options, "topic") : mirror::Patterns{"*"};
  Answer answer{.json = {{"topics", nlohmann::json::object()}}};
  Columns table({"TOPIC", "RESULT", "EQUAL", "COMPACTED ON ONE SIDE", "NOT COPIED", "NOT COMPARED"});
  const mirror::MirrorState selected = with_selected_topics(*cluster, status);
  for (const auto& [name, state] : selected.topics) {
    if (!mirror::matches_any(patterns, name)) continue;
    const bool has_copy = state.phase != mirror::kNotMirrored;
    base::Result<mirror::Comparison> compared = base::fail(base::Errc::kNotFound, "it has no copy");
    if (has_copy)
      compared = co_await compare_topic(source, asked.admin, name, state, last.value_or(INT64_MAX));
    const mirror::Comparison found = compared.value_or(mirror::Comparison{});
    const char* result = !has_copy ? "NotMirrored" : !compared ? "Unreadable" : comparison_result(found);
    table.add({name, result, std::to_string(found.equal), std::to_string(found.on_one_side),
               std::to_string(found.not_copied), std::to_string(found.not_compared)});
    answer.json["topics"][name] = {{"result", result},
                                   {"equal", found.equal},
                                   {"compactedOnOneSide", found.on_one_side},
                                   {"notCopied", found.not_copied},
                                   {"notCompared", found.not_compared}};
    if (!compared)
      answer.failures.emplace_back(base::Errc::kUnavailable,
                                   fmt::format("topic {}: {}", name, compared.error().what()));
    if (found.difference)
      answer.failures.emplace_back(base::Errc::kCorrupt,
                                   fmt::format("topic {}: {}", name, *found.difference));
    if (const auto obstacle = copy_obstacle(status, state); obstacle && found.not_copied > 0)
      answer.failures.emplace_back(
          base::Errc::kUnavailable,
          fmt::format("topic {} is behind and is not catching up: {}", name, *obstacle));
  }
  if (answer.json["topics"].empty())
    co_return refuse(fmt::format("no topic of the mirror matches {}", fmt::join(patterns, ",")));
  answer.text = table.text();
  co_return answer;
}

}  // namespace

aio::Task<base::Result<Answer>> verify_mirror(Asked asked) {
  CO_TRY_ASSIGN(const MirrorStatus status,
                co_await read_mirror(asked.admin, asked.options.positional().front()));
  CO_TRY_ASSIGN(const auto given, mirror_source_of(asked.options, status.spec ? status.spec->source : ""));
  // The cluster never returns the source's credentials.
  const std::string plain =
      nlohmann::json{{"bootstrap.servers", status.spec ? status.spec->source : ""}}.dump();
  CO_TRY_ASSIGN(mirror::SourceSettings settings,
                mirror::parse_source_settings(given ? given->settings : plain));
  if (settings.token_options) {
    CO_TRY_ASSIGN(settings.security.tokens, kafka::tool_token_provider(*settings.token_options));
  }
  // The source is not behind this command's port forwards.
  aio::AsioTransport sockets(dynamic_cast<aio::AsioReactor&>(asked.reactor));
  base::SystemRandom random;
  kafka::SecureTransport transport(asked.reactor, sockets, random,
                                   [&settings](const std::string&) { return settings.security; });
  kafka::AdminClient source(asked.reactor, transport, random,
                            {.bootstrap = settings.bootstrap, .call_timeout = 3 * asked.patience});
  auto answer = co_await compare_topics(asked, source, status);
  co_await source.stop();
  co_return answer;
}

}  // namespace penstock::cli
