#include <charconv>
#include <cmath>
#include <filesystem>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/random.h"
#include "base/uuid.h"
#include "cli/client/admin_command.h"
#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/command.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"
#include "cli/perf/producer.h"

namespace penstock::cli {

namespace {

using base::Errc;
using base::fail;
using base::Result;

constexpr OptionSpec kProducerPerfTestOptions[] = {
    {"topic", "TOPIC", "Topic to produce to."},
    {"num-records", "N", "Number of records to produce."},
    {"throughput", "N", "Maximum records per second, or -1 for no limit."},
    {"record-size", "BYTES", "Use random values of this size."},
    {"payload-file", "FILE", "Use randomly chosen lines of this file as values."},
    {"payload-delimiter", "REGEX", "Delimiter between the values in --payload-file (default: newline)."},
    {"payload-monotonic", "", "Use increasing integers, starting at 0, as values."},
    {"key-distribution", "none|range|random",
     "Record keys: none, sequential integers (range) or random integers (default none)."},
    {"record-key-range", "N", "Number of distinct keys for --key-distribution, from 0 to N-1."},
    {"random-seed", "N",
     "Seed for random keys and values. The same seed produces the same records (default 0)."},
    {"warmup-records", "N", "Also print a steady-state summary that excludes the first N records."},
    {"reporting-interval", "MS", "Milliseconds between progress lines (default 5000)."},
    {"transactional-id", "ID", "Produce in transactions with this transactional ID."},
    {"transaction-duration-ms", "MS",
     "Produce in transactions, and commit each after this many milliseconds (default 3000)."},
    {"print-metrics", "", "Print client metrics at the end of the test."},
    kBootstrapServerOption,
    {"command-property", "NAME=VALUE", "One or more producer properties that override --command-config.", 0,
     true},
    {"producer-props", "NAME=VALUE", "", 0, true},
    kCommandConfigOption,
    {"producer.config", "FILE", ""},
};

Result<std::int64_t> above_zero(const Options& options, std::string_view name, std::int64_t fallback,
                                std::int64_t high = INT64_MAX) {
  TRY_ASSIGN(const auto number, options.number(name, INT64_MIN, high));
  if (number && *number <= 0)
    return fail(Errc::kInvalidArgument, fmt::format("--{} should be greater than zero.", name));
  return number.value_or(fallback);
}

Result<> read_amounts(const Options& options, perf::ProduceLoad& load) {
  TRY_ASSIGN(load.records, above_zero(options, "num-records", 0));
  TRY_ASSIGN(load.record_bytes, above_zero(options, "record-size", 0, INT32_MAX));
  TRY_ASSIGN(load.key_range, above_zero(options, "record-key-range", 1, INT32_MAX));
  TRY_ASSIGN(load.transaction_ms, above_zero(options, "transaction-duration-ms", load.transaction_ms));
  TRY_ASSIGN(load.report_ms, above_zero(options, "reporting-interval", load.report_ms));
  TRY_ASSIGN(const auto seed, options.number("random-seed", INT64_MIN, INT64_MAX));
  load.seed = static_cast<std::uint64_t>(seed.value_or(0));
  TRY_ASSIGN(const auto warmup, options.number("warmup-records", INT64_MIN, INT64_MAX));
  load.warmup_records = std::max<std::int64_t>(warmup.value_or(0), 0);
  if (load.warmup_records >= load.records) {
    return fail(Errc::kInvalidArgument,
                "The value for --warmup-records must be strictly fewer than the number of records in the "
                "test, --num-records.");
  }
  const std::string rate = *options.value("throughput");
  const auto [end, error] = std::from_chars(rate.data(), rate.data() + rate.size(), load.records_per_second);
  if (error != std::errc() || end != rate.data() + rate.size() || std::isnan(load.records_per_second))
    return fail(Errc::kInvalidArgument,
                fmt::format("invalid value '{}' for --throughput: expected a number", rate));
  return {};
}

Result<perf::Keys> read_keys(const Options& options) {
  const std::string keys = options.value_or("key-distribution", "none");
  if (keys == "none") {
    if (!options.has("record-key-range")) return perf::Keys::kNone;
    return fail(Errc::kInvalidArgument,
                "--key-distribution must be 'range' or 'random' when --record-key-range is specified.");
  }
  if (keys != "range" && keys != "random")
    return fail(
        Errc::kInvalidArgument,
        fmt::format("invalid value '{}' for --key-distribution: expected none, range or random", keys));
  if (options.has("record-key-range")) return keys == "range" ? perf::Keys::kInTurn : perf::Keys::kRandom;
  return fail(Errc::kInvalidArgument,
              "--record-key-range is required when --key-distribution is 'range' or 'random'.");
}

// As Java's Scanner parts a text: a delimiter at its very beginning or end makes no empty value.
Result<std::vector<std::string>> read_payloads(const std::string& path, const std::string& delimiter) {
  std::error_code ignored;
  print_out("Reading payloads from: {}\n", std::filesystem::absolute(path, ignored).string());
  const RE2 pattern(delimiter, RE2::Quiet);
  if (!pattern.ok() || RE2::FullMatch("", pattern))
    return fail(Errc::kInvalidArgument, fmt::format("invalid value '{}' for --payload-delimiter: expected a "
                                                    "regular expression that does not match the empty string",
                                                    delimiter));
  TRY_ASSIGN(const std::string text, read_file(path));
  std::vector<std::string> payloads;
  for (std::size_t at = 0; at < text.size();) {
    re2::StringPiece found;
    const bool is_found = pattern.Match(text, at, text.size(), RE2::UNANCHORED, &found, 1) && !found.empty();
    const std::size_t end = is_found ? static_cast<std::size_t>(found.data() - text.data()) : text.size();
    if (end > 0) payloads.push_back(text.substr(at, end - at));
    at = end + found.size();
  }
  if (payloads.empty())
    return fail(Errc::kInvalidArgument, path + ": File does not exist or empty file provided.");
  print_out("Number of records read: {}\n", payloads.size());
  return payloads;
}

Result<> read_producer_client(const Options& options, perf::ProduceLoad& load) {
  for (const auto& [old, name] :
       {std::pair("producer-props", "command-property"), std::pair("producer.config", "command-config")}) {
    TRY(allow_one(options, fmt::format("{},{}", name, old)));
    if (!options.has(old)) continue;
    print_out("Option --{} has been deprecated and will be removed in a future version. Use --{} instead.\n",
              old, name);
  }
  TRY_ASSIGN(load.properties, properties_of(options, {"producer.config", "command-config"},
                                            {"producer-props", "command-property"}));
  // One such option takes many pairs.
  if (!options.has("producer-props") && !options.has("command-property")) TRY(allow_no_words(options));
  for (const std::string& pair : options.positional()) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos) return fail(Errc::kInvalidArgument, "Invalid property: " + pair);
    load.properties[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  TRY_ASSIGN(const auto bootstrap, bootstrap_of(options, load.properties));
  load.bootstrap = join(bootstrap);
  if (const auto id = options.value("transactional-id")) load.properties["transactional.id"] = *id;
  if (options.has("transaction-duration-ms")) {
    base::SystemRandom random;
    load.properties.try_emplace("transactional.id",
                                "performance-producer-" + base::Uuid::random(random).to_string());
  }
  TRY_ASSIGN(load.properties, validated_properties(ClientType::kProducer, options, load.properties));
  return {};
}

void print_total(const perf::Sent& sent, std::string_view kind) {
  const perf::Latencies& took = sent.latencies;
  const auto whole_ms = [&took](double share) { return static_cast<std::int64_t>(took.quantile_ms(share)); };
  print_out(
      "{}{} records sent, {:f} records/sec ({:.2f} MB/sec), {:.2f} ms avg latency, {:.2f} ms max latency, {} "
      "ms "
      "50th, {} ms 95th, {} ms 99th, {} ms 99.9th.\n",
      sent.records, kind, sent.records_per_second(), sent.megabytes_per_second(), took.mean_ms(),
      took.max_ms(), whole_ms(0.5), whole_ms(0.95), whole_ms(0.99), whole_ms(0.999));
}

Result<> measure_producer(const perf::ProduceLoad& load) {
  if (load.warmup_records > 0) {
    print_out("Warmup first {} records. Steady state results will print after the complete test summary.\n",
              load.warmup_records);
  }
  (void)flush_output();
  bool was_steady = false;
  const auto report = [&was_steady](const perf::Sent& sent, bool is_steady) {
    if (is_steady && !std::exchange(was_steady, true)) print_out("In steady state.\n");
    print_out(
        "{} records sent, {:.1f} records/sec ({:.2f} MB/sec), {:.1f} ms avg latency, {:.1f} ms max "
        "latency.\n",
        sent.records, sent.records_per_second(), sent.megabytes_per_second(), sent.latencies.mean_ms(),
        sent.latencies.max_ms());
    (void)flush_output();
  };
  TRY_ASSIGN(const perf::ProduceResult result, perf::produce(load, report));
  print_total(result.all, "");
  if (result.steady) print_total(*result.steady, " steady state");
  if (load.wants_metrics) write_output(perf::metrics_text(result.metrics));
  if (result.failed == 0) return {};
  return fail(Errc::kUnavailable, fmt::format("ERROR Records that were not sent: {}", result.failed));
}

Result<int> run_producer_perf_test(const Options& options) {
  TRY(require_all(options, "topic,num-records,throughput"));
  TRY(require_one(options, "record-size,payload-file,payload-monotonic"));
  perf::ProduceLoad load;
  load.topic = *options.value("topic");
  load.wants_metrics = options.has("print-metrics");
  TRY(read_amounts(options, load));
  TRY_ASSIGN(load.keys, read_keys(options));
  if (const auto path = options.value("payload-file")) {
    TRY_ASSIGN(load.payloads, read_payloads(*path, options.value_or("payload-delimiter", "\\n")));
  }
  TRY(read_producer_client(options, load));
  catch_interrupts();
  return exit_status(measure_producer(load));
}

}  // namespace

extern const Command producer_perf_test_command;
const Command producer_perf_test_command = {
    .name = "kafka-producer-perf-test",
    .tool_name = "kafka-producer-perf-test",
    .summary = "Measure producer throughput and latency.",
    .synopsis = "--topic TOPIC --num-records N --throughput N --record-size BYTES [options]",
    .details =
        "Press Ctrl-C to stop early and print the summary. With PENSTOCK_STRICT_TOOLS=1, the exit status is "
        "1\n"
        "if any record was not sent.",
    .options = kProducerPerfTestOptions,
    .run = run_producer_perf_test,
};

}  // namespace penstock::cli
