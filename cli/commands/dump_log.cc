#include <algorithm>
#include <cstdio>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/tool_rules.h"
#include "cli/dump/files.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"

namespace penstock::cli {

namespace {

using base::Result;

constexpr const char* kStringDecoder = "org.apache.kafka.tools.api.StringDecoder";

constexpr OptionSpec kDumpLogOptions[] = {
    {"files", "FILE",
     "Comma-separated files to dump: .log, .index, .timeindex, .txnindex, .snapshot or .checkpoint."},
    {"deep-iteration", "", "Print each record as well as each batch."},
    {"print-data-log", "", "Print the key and value of each record. Any decoder option implies this."},
    {"skip-record-metadata", "",
     "Omit record metadata, such as the offset and timestamp, when printing records."},
    {"cluster-metadata-decoder", "", "Decode records of the __cluster_metadata log."},
    {"offsets-decoder", "", "Decode records of the __consumer_offsets topic."},
    {"transaction-log-decoder", "", "Decode records of the __transaction_state topic."},
    {"share-group-state-decoder", "", "Decode records of the __share_group_state topic."},
    {"remote-log-metadata-decoder", "", ""},
    {"key-decoder-class", "CLASS",
     "Key decoder: StringDecoder, IntegerDecoder or LongDecoder in org.apache.kafka.tools.api.", 0, false,
     kStringDecoder},
    {"value-decoder-class", "CLASS",
     "Value decoder: StringDecoder, IntegerDecoder or LongDecoder in org.apache.kafka.tools.api.", 0, false,
     kStringDecoder},
    {"max-bytes", "BYTES", "Maximum number of bytes to read from each log file."},
    {"verify-index-only", "", "Verify an index against its log, and print only mismatches."},
    {"index-sanity-check", "", "Check that an index is well formed, without printing its entries."},
    {"max-message-size", "BYTES",
     "Size of the largest batch that an index entry may point to (default 5242880)."},
};

constexpr std::pair<const char*, dump::Decoded (*)(const kafka::Record&)> kDecoders[] = {
    {"offsets-decoder", dump::decode_group},
    {"transaction-log-decoder", dump::decode_transaction},
    {"cluster-metadata-decoder", dump::decode_metadata},
    {"share-group-state-decoder", dump::decode_share_state},
};

struct Kind {
  std::string_view suffix;
  Result<> (*print)(const std::string& path, const dump::Wishes& wishes, dump::Oddities& oddities);
};
constexpr Kind kKinds[] = {
    {".log", dump::print_log},
    {".checkpoint", dump::print_log},
    {".index", dump::print_offset_index},
    {".timeindex", dump::print_time_index},
    {".txnindex", dump::print_transaction_index},
    {".snapshot", dump::print_producers},
};

Result<dump::Decoder> read_decoder(const Options& options) {
  if (options.has("remote-log-metadata-decoder"))
    return base::fail(base::Errc::kUnsupported, "--remote-log-metadata-decoder is not supported");
  for (const auto& [name, decoder] : kDecoders) {
    if (options.has(name)) return decoder;
  }
  if (!options.has("print-data-log") && !options.has("key-decoder-class") &&
      !options.has("value-decoder-class"))
    return dump::Decoder();
  return dump::class_decoder(options.value_or("key-decoder-class", ""),
                             options.value_or("value-decoder-class", ""));
}

Result<> print_files(const std::string& paths, const dump::Wishes& wishes, dump::Oddities& oddities) {
  for (const std::string& path : base::split_list(paths)) {
    print_out("Dumping {}\n", path);
    if (const auto written = flush_output(); !written)
      return is_kafka_tool_mode() && is_output_closed() ? Result<>{} : written;
    const Kind* kind =
        std::ranges::find_if(kKinds, [&](const Kind& one) { return path.ends_with(one.suffix); });
    if (kind == std::end(kKinds)) {
      fmt::print(stderr, "Ignoring unknown file {}\n", path);
    } else {
      TRY(kind->print(path, wishes, oddities));
    }
  }
  return {};
}

Result<int> run_dump_log(const Options& options) {
  TRY(allow_no_words(options));
  TRY(require_all(options, "files"));
  dump::Wishes wishes;
  TRY_ASSIGN(wishes.decoder, read_decoder(options));
  wishes.is_deep = wishes.decoder || options.has("deep-iteration");
  wishes.skips_record_metadata = options.has("skip-record-metadata");
  wishes.only_checks_sanity = options.has("index-sanity-check");
  wishes.only_verifies = options.has("verify-index-only");
  TRY_ASSIGN(wishes.bytes_max, options.number("max-bytes", 0, INT64_MAX));
  TRY_ASSIGN(const auto batch_bytes_max, options.number("max-message-size", 0, INT32_MAX));
  wishes.batch_bytes_max = batch_bytes_max.value_or(wishes.batch_bytes_max);
  dump::Oddities oddities;
  const auto done = print_files(*options.value("files"), wishes, oddities);
  (void)flush_output();
  fmt::print(stderr, "{}", oddities.text());
  return exit_status(done);
}

}  // namespace

extern const Command dump_log_command;
const Command dump_log_command = {
    .name = "kafka-dump-log",
    .tool_name = "kafka-dump-log",
    .summary = "Print the contents of log segments, indexes and snapshots.",
    .synopsis = "--files FILE,FILE [options]",
    .details = "The files are only read, so it is safe to run this tool while the broker is running.",
    .options = kDumpLogOptions,
    .run = run_dump_log,
};

}  // namespace penstock::cli
