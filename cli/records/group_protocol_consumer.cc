#include "cli/records/group_protocol_consumer.h"

#include <algorithm>
#include <utility>

#include "base/config_text.h"
#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/rdkafka_handle.h"
#include "cli/client/session.h"
#include "cli/client/socket_session.h"
#include "cli/consumer/group_consumer.h"
#include "cli/consumer/share_consumer.h"
#include "cli/framework/interrupt.h"
#include "cli/records/console_sink.h"
#include "cli/records/range_consumer.h"

namespace penstock::cli {
namespace {

// Kafka's tools replace the deserializers too. The others are read below.
constexpr std::string_view kGroupProtocolProperties =
    "allow.auto.create.topics,auto.commit.interval.ms,auto.offset.reset,bootstrap.servers,check.crcs,client."
    "id,"
    "client.rack,enable.auto.commit,exclude.internal.topics,fetch.max.bytes,fetch.max.wait.ms,fetch.min."
    "bytes,"
    "group.id,group.instance.id,group.protocol,group.remote.assignor,isolation.level,key.deserializer,"
    "max.partition.fetch.bytes,max.poll.interval.ms,max.poll.records,metadata.max.age.ms,"
    "share.acknowledgement.mode,share.acquire.mode,value.deserializer";

void read_group_protocol_settings(const base::Properties& properties, consumer::Settings& settings) {
  using consumer::OffsetReset;
  const auto flag = [&](std::string_view name, bool& value) {
    if (properties.contains(name)) value = property_or(properties, name, "") == "true";
  };
  const auto number = [&](std::string_view name, std::int32_t& value) {
    value = static_cast<std::int32_t>(integer_property(properties, name).value_or(value));
  };
  const auto duration = [&](std::string_view name, base::Duration& value) {
    if (const auto ms = integer_property(properties, name))
      value = base::milliseconds(std::min<std::int64_t>(*ms, INT32_MAX));
  };
  const auto text = [&](std::string_view name, std::optional<std::string>& value) {
    if (std::string given = property_or(properties, name, ""); !given.empty()) value = std::move(given);
  };
  flag("allow.auto.create.topics", settings.creates_topic);
  flag("check.crcs", settings.checks_crcs);
  flag("enable.auto.commit", settings.commits);
  flag("exclude.internal.topics", settings.excludes_internal_topics);
  number("fetch.max.bytes", settings.fetch_bytes_max);
  number("fetch.max.wait.ms", settings.fetch_wait_ms);
  number("fetch.min.bytes", settings.fetch_bytes_min);
  number("max.partition.fetch.bytes", settings.partition_bytes_max);
  number("max.poll.interval.ms", settings.rebalance_timeout_ms);
  number("max.poll.records", settings.records_max);
  duration("auto.commit.interval.ms", settings.commit_interval);
  duration("metadata.max.age.ms", settings.metadata_age_max);
  text("client.rack", settings.rack);
  text("group.instance.id", settings.instance_id);
  text("group.remote.assignor", settings.assignor);
  settings.is_read_committed = property_or(properties, "isolation.level", "") == "read_committed";
  settings.is_record_limit = property_or(properties, "share.acquire.mode", "") == "record_limit";
  const std::string reset = property_or(properties, "auto.offset.reset", "");
  settings.continues_at_log_start = reset.empty() && !is_kafka_tool_mode();
  if (reset == "earliest") settings.offset_reset = OffsetReset::kEarliest;
  if (reset == "none") settings.offset_reset = OffsetReset::kNone;
  if (const auto duration_ms = offset_reset_duration_ms(properties)) {
    settings.offset_reset = OffsetReset::kByDuration;
    settings.offset_reset_duration_ms = *duration_ms;
  }
}

struct GroupProtocolRun {
  const consumer::Settings& settings;
  const AdminOptions& client;
  ConsoleSink& sink;
  const std::optional<RecordRange>& range;
  ConsoleLimits limits;
  base::Result<> result{};
};

aio::Task<int> consume_on_reactor(GroupProtocolRun& run, aio::Reactor& reactor, aio::Transport& sockets,
                                  base::Random& random) {
  kafka::SecureTransport transport(reactor, sockets, random,
                                   [&run](const std::string&) { return run.client.security; });
  const base::SystemClock clock;
  const consumer::Environment environment{reactor, transport, random, clock, run.client, report_client_error};
  if (run.range) {
    const auto timeout = run.limits.timeout_ms.transform(
        [](std::int64_t ms) { return base::Duration(base::milliseconds(ms)); });
    RangeConsumer reader(environment, run.settings, *run.range, timeout, run.sink);
    run.result = co_await reader.run();
  } else if (run.settings.type == consumer::GroupType::kShare) {
    consumer::ShareConsumer member(environment, run.settings, run.sink);
    run.result = co_await member.run();
  } else {
    consumer::GroupConsumer member(environment, run.settings, run.sink);
    run.result = co_await member.run();
  }
  co_return 0;
}

}  // namespace

base::Result<int> run_group_protocol_consumer(const Options& options, consumer::Settings settings,
                                              base::Properties properties, std::string_view client_id,
                                              const std::optional<RecordRange>& range) {
  read_group_protocol_settings(properties, settings);
  base::Properties of_client = {{"client.id", property_or(properties, "client.id", client_id)}};
  const std::vector<std::string> supported = base::split_config_list(kGroupProtocolProperties);
  // The rest is about connections. The admin client's options warn of any property that is left.
  for (auto& [name, value] : properties) {
    if (std::ranges::find(supported, name) != supported.end() && name != "bootstrap.servers") continue;
    if (is_java_property(name) && !is_java_property(ClientType::kConsumer, name)) {
      warn_ignored_property(name, "it is not a consumer property");
    } else if (name == "default.api.timeout.ms" ||
               (is_java_property(name) && !is_java_property(ClientType::kAdmin, name))) {
      warn_ignored_property(name, "this tool does not support it");
    } else {
      of_client[name] = std::move(value);
    }
  }
  TRY_ASSIGN(AdminOptions client, admin_options_of(options, std::move(of_client)));
  // A new cluster has no coordinator until the first lookup has created its topic.
  client.on_retry = [](const base::Error& cause, kafka::ErrorCode code) {
    using enum kafka::ErrorCode;
    if (code != kCoordinatorNotAvailable && code != kCoordinatorLoadInProgress && code != kNotCoordinator)
      report_client_error(cause.what());
  };
  TRY_ASSIGN(const ConsoleLimits limits, read_console_limits(options));
  TRY_ASSIGN(ConsoleFormatter formatter, ConsoleFormatter::of(options));
  catch_interrupts();
  ConsoleSink sink(std::move(formatter), limits, settings.type);
  GroupProtocolRun run{settings, client, sink, range, limits};
  run_with_sockets([&run](aio::Reactor& reactor, aio::Transport& sockets, base::Random& random) {
    return consume_on_reactor(run, reactor, sockets, random);
  });
  return finish_console_consumer(run.result ? sink.check_decoded() : run.result, sink.count());
}

}  // namespace penstock::cli
