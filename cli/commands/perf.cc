#include <cmath>

#include <fmt/format.h>

#include "cli/client/answer.h"
#include "cli/client/client_config.h"
#include "cli/client/session.h"
#include "cli/framework/columns.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"
#include "cli/framework/progress.h"
#include "cli/framework/words.h"
#include "cli/kube/names.h"
#include "cli/perf/consumer.h"
#include "cli/perf/producer.h"
#include "kafka/client/cluster.h"

namespace penstock::cli {

namespace {

using base::Result;
using nlohmann::json;

constexpr std::int64_t kReportMs = 1000;

struct Common {
  Format format;
  std::string bootstrap;
  base::Properties properties;
  std::optional<std::int64_t> records;
};

Result<Common> read_common(ClientType client, const Options& options) {
  Common common;
  TRY_ASSIGN(common.format, format_of(options));
  TRY_ASSIGN(common.properties, properties_of(options, {"command-config"}, {"command-property"}));
  TRY_ASSIGN(common.properties, validated_properties(client, options, common.properties));
  TRY_ASSIGN(const auto bootstrap, bootstrap_of(options, common.properties));
  common.bootstrap = join(bootstrap);
  common.properties.erase("bootstrap.servers");
  TRY_ASSIGN(common.records, options.number("records", 1, INT64_MAX));
  return common;
}

// A name that is mistyped must not make a topic and fill it. Gives how many records it has.
aio::Task<int> count_records(kafka::AdminClient& admin, std::string name, Result<std::int64_t>& records) {
  const auto cluster =
      co_await view::read_cluster(admin, {.topics = std::vector{name}, .with_offsets = true});
  const view::Topic* topic = cluster ? cluster->topic(name) : nullptr;
  if (topic != nullptr) {
    records = topic->records().value_or(0);
  } else if (!cluster) {
    records = base::fail(cluster.error());
  } else if (!cluster->gaps.empty() && cluster->gaps[0].why.code() != base::Errc::kNotFound) {
    records = base::fail(cluster->gaps[0].why);
  } else {
    records = base::fail(co_await no_such(admin, "TOPIC", name));
  }
  co_return 0;
}

Result<std::int64_t> records_in(const Options& options, Common common) {
  AdminOptions client;
  TRY_ASSIGN(client.bootstrap, kafka::parse_endpoints(common.bootstrap));
  common.properties = as_java_properties(std::move(common.properties));
  TRY_ASSIGN(client.security, take_security(common.properties));
  client.call_timeout = base::seconds(5);
  Result<std::int64_t> records = 0;
  run_with_admin(std::move(client), [&](kafka::AdminClient& admin) {
    return count_records(admin, options.positional().front(), records);
  });
  return records;
}

int report_failure(const base::Error& error) {
  fmt::print(stderr, "error: {}\n", error.what());
  return 1;
}

std::string progress_text(std::int64_t done, std::int64_t all, const perf::Throughput& interval) {
  return fmt::format("{} of {} records, {:.0f} records/s, {:.1f} MiB/s", done, all,
                     interval.records_per_second(), interval.megabytes_per_second());
}

struct Figure {
  const char* title;
  const char* key;
  double value;
  int decimals;
};

void print_result(Format format, const perf::Throughput& all, std::vector<Figure> figures) {
  figures.insert(figures.begin(), {{"RECORDS", "records", static_cast<double>(all.records), 0},
                                   {"SECONDS", "seconds", static_cast<double>(all.elapsed_us) / 1e6, 2},
                                   {"RECORDS/S", "recordsPerSecond", all.records_per_second(), 0},
                                   {"MIB/S", "mebibytesPerSecond", all.megabytes_per_second(), 1}});
  json object;
  std::vector<std::string> titles, row;
  for (const Figure& figure : figures) {
    object[figure.key] = figure.decimals == 0 ? json(std::llround(figure.value)) : json(figure.value);
    titles.emplace_back(figure.title);
    row.push_back(fmt::format("{:.{}f}", figure.value, figure.decimals));
  }
  Columns table(std::move(titles));
  table.add(std::move(row));
  write_output(format == Format::kTable ? table.text() : formatted(object, format));
}

Result<int> run_perf_produce(const Options& options) {
  TRY_ASSIGN(const Common common, read_common(ClientType::kProducer, options));
  TRY_ASSIGN(const auto size, options.number("size", 1, 1 << 30));
  TRY_ASSIGN(const auto rate, options.number("rate", 1, INT32_MAX));
  if (const auto there = records_in(options, common); !there) return report_failure(there.error());
  perf::ProduceLoad load{common.bootstrap, common.properties, options.positional().front(),
                         common.records.value_or(100'000)};
  load.record_bytes = static_cast<std::int32_t>(size.value_or(1024));
  load.records_per_second = static_cast<double>(rate.value_or(-1));
  load.report_ms = kReportMs;
  catch_interrupts();
  std::optional<Progress> progress(std::in_place, "connecting");
  std::int64_t done = 0;
  const auto result = perf::produce(load, [&](const perf::Sent& interval, bool) {
    progress->tell(progress_text(done += interval.records, load.records, interval));
  });
  progress.reset();
  if (!result) return report_failure(result.error());
  const perf::Latencies& waits = result->all.latencies;
  print_result(common.format, result->all,
               {{"P50-MS", "p50Ms", waits.quantile_ms(0.5), 1},
                {"P99-MS", "p99Ms", waits.quantile_ms(0.99), 1},
                {"P99.9-MS", "p999Ms", waits.quantile_ms(0.999), 1},
                {"MAX-MS", "maxMs", waits.max_ms(), 1},
                {"FAILED", "failed", static_cast<double>(result->failed), 0}});
  return result->failed == 0 ? 0 : 1;
}

Result<int> run_perf_consume(const Options& options) {
  TRY_ASSIGN(const Common common, read_common(ClientType::kConsumer, options));
  const auto there = records_in(options, common);
  if (!there) return report_failure(there.error());
  perf::ConsumeLoad load{common.bootstrap, common.properties, options.positional().front()};
  load.records = common.records.value_or(*there);
  load.group = options.value_or("group", "");
  load.report_ms = kReportMs;
  if (load.records == 0)
    return report_failure(
        {base::Errc::kNotFound, fmt::format("the topic has no records; run {} to produce some.",
                                            command_line("perf produce", load.topic))});
  catch_interrupts();
  std::optional<Progress> progress(std::in_place, "joining the group");
  const auto result = perf::consume(load, [&](const perf::Received& interval, const perf::Received& so_far) {
    progress->tell(progress_text(so_far.records, load.records, interval));
  });
  progress.reset();
  if (!result) return report_failure(result.error());
  print_result(common.format, result->all.fetching(),
               {{"JOINING-S", "joiningSeconds", static_cast<double>(result->all.joining_us) / 1e6, 2}});
  if (!result->has_timed_out) return 0;
  // Compaction and transactions leave fewer records than there are offsets.
  fmt::print(stderr, "Timed out after consuming {} of {} records.\n", result->all.records, load.records);
  return common.records ? 1 : 0;
}

constexpr OptionSpec kPropertyOption = {"command-property", "NAME=VALUE",
                                        "Client property that overrides --command-config. Repeatable.", 'X',
                                        true};
constexpr OptionSpec kPerfProduceOptions[] = {
    {"records", "N", "Number of records to produce (default 100000)."},
    {"size", "BYTES", "Size of each record's value (default 1024)."},
    {"rate", "N", "Maximum records per second (default: unlimited)."},
    kPropertyOption,
    kOutputOption,
    kBootstrapServerOption,
    kCommandConfigOption,
};
constexpr OptionSpec kPerfConsumeOptions[] = {
    {"records", "N", "Number of records to consume (default: all records in the topic)."},
    {"group", "GROUP", "Consumer group to join and commit offsets to (default: a new group)."},
    kPropertyOption,
    kOutputOption,
    kBootstrapServerOption,
    kCommandConfigOption,
};

constexpr Verb kPerfVerbs[] = {
    {"produce", "TOPIC", "Produce random records and report throughput and latency.",
     "The records remain in the topic, so use a topic that no application consumes.\n\n"
     "example:\n"
     "  penstock perf produce scratch --records 1000000 --size 100 -X linger.ms=20",
     kPerfProduceOptions, run_perf_produce},
    {"consume", "TOPIC", "Consume records and report throughput.",
     "The throughput excludes the time taken to join the consumer group.", kPerfConsumeOptions,
     run_perf_consume},
};

}  // namespace

extern const Command perf_command;
const Command perf_command = {
    .name = "perf",
    .summary = "Measure producer and consumer performance.",
    .verbs = kPerfVerbs,
};

}  // namespace penstock::cli
