#include "cli/admin_command.h"
#include "cli/client_config.h"
#include "cli/command.h"
#include "cli/output.h"
#include "cli/partition_file.h"
#include "cli/view/group_state.h"
#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/delete_records_response.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

constexpr OptionSpec kDeleteRecordsOptions[] = {
    {"offset-json-file", "FILE", "Partitions, and the offset before which their records go."},
    kBootstrapServerOption,
    kCommandConfigOption,
};

constexpr std::int32_t kRequestTimeoutMs = 30000;

Result<Offsets> read_offsets(const std::string& path) {
  TRY_ASSIGN(const std::string text, read_file(path));
  TRY_ASSIGN(const auto entries, parse_partitions(text));
  Offsets offsets;
  for (const PartitionEntry& entry : entries) {
    TRY_ASSIGN(offsets[entry.where], number_of(entry.fields, "offset"));
  }
  return offsets;
}

// Returns the first offset that is left.
Task<Result<std::int64_t>> delete_before(kafka::AdminClient& admin, TopicPartition where,
                                         std::int64_t offset) {
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = kRequestTimeoutMs;
  request.topics.push_back({where.topic, {{where.partition, offset}}});
  const auto response = co_await admin.ask_leader(where.topic, where.partition, std::move(request));
  if (!response) co_return fail(response.error());
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code != 0) co_return fail(Errc::kConflict, view::group_error_text(one.error_code));
      co_return one.low_watermark;
    }
  }
  co_return fail(Errc::kCorrupt, "the answer says nothing of it");
}

Task<Result<>> delete_records(kafka::AdminClient& admin, Offsets offsets) {
  print_out("Executing records delete operation\nRecords delete operation completed:\n");
  for (const auto& [where, offset] : offsets) {
    const auto left = co_await delete_before(admin, where, offset);
    if (left) {
      print_out("partition: {}\tlow_watermark: {}\n", where.to_string(), *left);
    } else {
      print_out("partition: {}\terror: {}\n", where.to_string(), left.error().what());
    }
  }
  co_return Result<>{};
}

Result<int> run_delete_records(const Options& options) {
  const auto path = options.value("offset-json-file");
  if (!path) return fail(Errc::kInvalidArgument, "Missing required argument \"[offset-json-file]\"");
  TRY_ASSIGN(const Offsets offsets, read_offsets(*path));
  return run_admin(options, [&](kafka::AdminClient& admin) { return delete_records(admin, offsets); });
}

}  // namespace

extern const Command delete_records_command;
const Command delete_records_command = {
    .name = "kafka-delete-records",
    .tool_name = "kafka-delete-records",
    .summary = "Delete the oldest records of partitions.",
    .synopsis = "--offset-json-file FILE [options]",
    .details =
        "The file: {\"partitions\": [{\"topic\": \"orders\", \"partition\": 0, \"offset\": 100}], "
        "\"version\": 1}\n"
        "An offset of -1 stands for all there is.",
    .options = kDeleteRecordsOptions,
    .run = run_delete_records,
};

}  // namespace penstock::cli
