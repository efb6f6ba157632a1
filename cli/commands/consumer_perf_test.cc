#include <fmt/format.h>

#include "base/clock.h"
#include "cli/client/admin_command.h"
#include "cli/client/client_config.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/command.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"
#include "cli/perf/consumer.h"
#include "cli/perf/date_format.h"

namespace penstock::cli {

namespace {

using base::Result;

constexpr OptionSpec kConsumerPerfTestOptions[] = {
    {"topic", "TOPIC", "Topic to consume from."},
    {"include", "REGEX", "Consume from all topics that match this regular expression."},
    {"num-records", "N", "Number of records to consume."},
    {"messages", "N", ""},
    {"group", "GROUP", "Consumer group to join and commit offsets to (default: a new group)."},
    {"from-latest", "", "Start at the latest offset if there is no committed offset."},
    {"timeout", "MS", "Exit if no record arrives for this many milliseconds (default 10000).", 0, false,
     "10000"},
    {"fetch-size", "BYTES", "Maximum bytes to fetch from one partition per request (default 1048576)."},
    {"socket-buffer-size", "BYTES", "Size of the TCP receive buffer (default 2097152)."},
    {"show-detailed-stats", "", "Print statistics for each reporting interval instead of a summary."},
    {"reporting-interval", "MS", "Milliseconds between the lines of --show-detailed-stats (default 5000)."},
    {"date-format", "PATTERN", "Java SimpleDateFormat pattern for times (default yyyy-MM-dd HH:mm:ss:SSS)."},
    {"hide-header", "", "Do not print the header line."},
    {"print-metrics", "", "Print client metrics at the end of the test."},
    kBootstrapServerOption,
    {"command-property", "NAME=VALUE", "Consumer property that overrides --command-config. Repeatable.", 0,
     true},
    kCommandConfigOption,
    {"consumer.config", "FILE", ""},
};

template <typename Number>
Result<> read_number(const Options& options, std::string_view name, std::int64_t low, Number& into) {
  TRY_ASSIGN(const auto number, options.number(name, low, std::numeric_limits<Number>::max()));
  if (number) into = static_cast<Number>(*number);
  return {};
}

Result<perf::ConsumeLoad> read_load(const Options& options) {
  TRY(allow_no_words(options));
  TRY(require_one(options, "topic,include"));
  TRY(require_one(options, "num-records,messages"));
  TRY(allow_one(options, "consumer.config,command-config"));
  perf::ConsumeLoad load;
  load.is_pattern = options.has("include");
  load.topic = *options.value(load.is_pattern ? "include" : "topic");
  load.group = options.value_or("group", "");
  load.is_from_latest = options.has("from-latest");
  load.wants_metrics = options.has("print-metrics");
  TRY(read_number(options, options.has("messages") ? "messages" : "num-records", 0, load.records));
  TRY(read_number(options, "timeout", 0, load.timeout_ms));
  TRY(read_number(options, "reporting-interval", 1, load.report_ms));
  TRY(read_number(options, "fetch-size", 1, load.fetch_bytes));
  TRY(read_number(options, "socket-buffer-size", -1, load.socket_bytes));
  TRY_ASSIGN(load.properties,
             properties_of(options, {"consumer.config", "command-config"}, {"command-property"}));
  TRY_ASSIGN(load.properties, validated_properties(ClientType::kConsumer, options, load.properties));
  TRY_ASSIGN(const auto bootstrap, bootstrap_of(options, load.properties));
  load.bootstrap = join(bootstrap);
  return load;
}

// Behind the two first columns: amounts since the start, rates of `part`.
void print_row(std::string_view first, std::string_view second, const perf::Received& so_far,
               const perf::Received& part) {
  const perf::Throughput fetching = part.fetching();
  print_out("{}, {}, {:.4f}, {:.4f}, {}, {:.4f}, {}, {}, {:.4f}, {:.4f}\n", first, second, so_far.megabytes(),
            part.megabytes_per_second(), so_far.records, part.records_per_second(), part.joining_us / 1000,
            fetching.elapsed_us / 1000, fetching.megabytes_per_second(), fetching.records_per_second());
  (void)flush_output();
}

Result<> measure_consumer(const perf::ConsumeLoad& load, const std::string& pattern, bool is_detailed) {
  const std::int64_t start_ms = base::SystemClock().wall_ms();
  const auto date = [&](std::int64_t us) { return perf::format_date(pattern, start_ms + us / 1000).value(); };
  const auto report = [&](const perf::Received& interval, const perf::Received& so_far) {
    if (is_detailed) print_row(date(so_far.elapsed_us), "0", so_far, interval);
  };
  TRY_ASSIGN(const perf::ConsumeResult result, perf::consume(load, report));
  if (result.has_timed_out) {
    print_out(
        "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) exceeded. You can "
        "use the --timeout option to increase the timeout.\n",
        load.timeout_ms);
  }
  if (!is_detailed) print_row(date(0), date(result.all.elapsed_us), result.all, result.all);
  if (load.wants_metrics) write_output(perf::metrics_text(result.metrics));
  return {};
}

Result<int> run_consumer_perf_test(const Options& options) {
  TRY_ASSIGN(const perf::ConsumeLoad load, read_load(options));
  const std::string pattern = options.value_or("date-format", "yyyy-MM-dd HH:mm:ss:SSS");
  TRY(perf::format_date(pattern, 0));
  if (options.has("messages")) print_out("Warning: --messages is deprecated. Use --num-records instead.\n");
  if (options.has("consumer.config"))
    print_out("Warning: --consumer.config is deprecated. Use --command-config instead.\n");
  const bool is_detailed = options.has("show-detailed-stats");
  if (!options.has("hide-header")) {
    print_out(
        "{}, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, "
        "fetch.MB.sec, fetch.nMsg.sec\n",
        is_detailed ? "time, threadId" : "start.time, end.time");
  }
  (void)flush_output();
  catch_interrupts();
  return exit_status(measure_consumer(load, pattern, is_detailed));
}

}  // namespace

extern const Command consumer_perf_test_command;
const Command consumer_perf_test_command = {
    .name = "kafka-consumer-perf-test",
    .tool_name = "kafka-consumer-perf-test",
    .summary = "Measure consumer throughput.",
    .synopsis = "--topic TOPIC --num-records N [options]",
    .details = "",
    .options = kConsumerPerfTestOptions,
    .run = run_consumer_perf_test,
};

}  // namespace penstock::cli
