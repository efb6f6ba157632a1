#include <algorithm>

#include "cli/client/admin_command.h"
#include "cli/client/client_config.h"
#include "cli/client/session.h"
#include "cli/cluster/partition_file.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/topics/record_deletion.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

constexpr OptionSpec kDeleteRecordsOptions[] = {
    {"offset-json-file", "FILE",
     "JSON file that lists partitions and the offset before which to delete records."},
    kBootstrapServerOption,
    kCommandConfigOption,
};

Result<Offsets> parse_deletion_offsets(std::string_view text) {
  TRY_ASSIGN(const auto entries, parse_partitions(text));
  Offsets offsets;
  for (const PartitionEntry& entry : entries) {
    const auto offset = number_of(entry.fields, "offset");
    if (!offset) return refuse_line(entry.line, offset.error().what());
    offsets[entry.where] = *offset;
  }
  return offsets;
}

Result<int> run_delete_records(const Options& options) {
  const auto path = options.value("offset-json-file");
  if (!path) return fail(Errc::kInvalidArgument, "Missing required argument \"[offset-json-file]\"");
  TRY_ASSIGN(const Offsets offsets, parse_json_file(*path, parse_deletion_offsets));
  TRY_ASSIGN(const AdminOptions client, admin_options_of(options));
  print_out("Executing records delete operation\nRecords delete operation completed:\n");
  return run_with_admin(client, [&](kafka::AdminClient& admin, aio::Reactor& reactor) -> Task<int> {
    const DeletionResults results =
        co_await delete_records(admin, reactor, offsets, client.request_timeout, client.call_timeout);
    for (const auto& [where, start] : results) {
      print_out("partition: {}\t{}\n", where.to_string(),
                start ? fmt::format("low_watermark: {}", *start) : "error: " + start.error().what());
    }
    co_return std::ranges::all_of(results, [](const auto& entry) { return entry.second.has_value(); }) ? 0
                                                                                                       : 1;
  });
}

}  // namespace

extern const Command delete_records_command;
const Command delete_records_command = {
    .name = "kafka-delete-records",
    .tool_name = "kafka-delete-records",
    .summary = "Delete the records of partitions before a given offset.",
    .synopsis = "--offset-json-file FILE [options]",
    .details =
        "File format: {\"partitions\": [{\"topic\": \"orders\", \"partition\": 0, \"offset\": 100}], "
        "\"version\": 1}\n"
        "An offset of -1 deletes all records up to the high watermark.",
    .options = kDeleteRecordsOptions,
    .run = run_delete_records,
};

}  // namespace penstock::cli
