#include "cli/records/record_input.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <deque>

#include <fmt/format.h>

#include "base/text.h"
#include "base/text_decoding.h"
#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"
#include "cli/framework/refuse.h"
#include "cli/records/record_json.h"

namespace penstock::cli {

using base::Result;

Result<RecordInput> RecordInput::of(const Options& options, const std::string& topic) {
  RecordInput input;
  TRY(allow_one(options, "reader-property,property"));
  TRY_ASSIGN(base::Properties properties,
             properties_of(options, {"reader-config"}, {"property", "reader-property"}));
  if (const auto separator = options.value("key-separator")) {
    properties["parse.key"] = "true";
    properties["key.separator"] = *separator;
  }
  TRY_ASSIGN(input.reader_, LineReader::make(properties));
  TRY(input.read_options(options));
  if (input.is_whole_record_ && (!properties.empty() || input.common_.key))
    return refuse("--input json cannot be combined with --key, --key-separator or reader properties");
  if (input.common_.key && input.reader_.parses_key())
    return refuse("--key cannot be combined with --key-separator or the reader property parse.key");
  TRY_ASSIGN(input.encoder_,
             RecordEncoder::of(options, topic, input.reader_.parses_key() || input.common_.key));
  if (input.is_whole_record_ && input.encoder_.has_schema())
    return refuse(
        "--input json writes each record's bytes as they are, so it cannot be combined with a schema");
  return input;
}

Result<> RecordInput::read_options(const Options& options) {
  const std::string format = options.value_or("input", "text");
  if (format != "text" && format != "json")
    return refuse(fmt::format("--input must be text or json, not '{}'", format));
  is_whole_record_ = format == "json";
  keeps_partitions_ = options.has("keep-partitions");
  TRY(allow_one(options, "partition,keep-partitions"));
  if (keeps_partitions_ && !is_whole_record_) return refuse("--keep-partitions requires --input json");
  TRY_ASSIGN(const auto partition, options.number("partition", 0, INT32_MAX));
  if (partition) common_.partition = static_cast<std::int32_t>(*partition);
  common_.key = options.value("key");
  for (const std::string& header : options.values("header")) {
    const std::size_t equals = header.find('=');
    if (equals == std::string::npos)
      return refuse(fmt::format("--header must be NAME=VALUE, not '{}'", header));
    common_.headers.emplace_back(header.substr(0, equals), header.substr(equals + 1));
  }
  return {};
}

Result<std::optional<InputRecord>> RecordInput::record_of(const LineSplitter::Line& line,
                                                          std::int64_t number) {
  const auto invalid = [number](std::string why) {
    if (why.contains("invalid literal")) why += "; put a string in double quotes";
    if (why.contains("end of input")) why += "; put each record on one line, as jq -c does";
    return refuse(fmt::format("line {}: {}", number, why));
  };
  std::string_view text = line.text;
  if (is_json()) {
    if (line.size > text.size()) return invalid(fmt::format("The line is longer than {} bytes", text.size()));
    if (text.starts_with(base::kByteOrderMark)) text.remove_prefix(base::kByteOrderMark.size());
    if (base::trim(text).empty()) return std::nullopt;
  }
  Result<InputRecord> record = is_whole_record_ ? read_record_json(text) : reader_.read(text, number);
  if (!record) return is_whole_record_ ? invalid(record.error().what()) : base::fail(record.error());
  if (keeps_partitions_ && !record->partition)
    return invalid("partition is missing, which --keep-partitions requires");
  if (!keeps_partitions_) record->partition = common_.partition;
  if (common_.key) record->key = common_.key;
  for (const auto& header : common_.headers) record->headers.push_back(header);
  if (const Result<> encoded = encoder_.encode(*record); !encoded) return invalid(encoded.error().what());
  return std::move(*record);
}

Result<> RecordInput::for_each_line(RecordProducer& producer, const LineVisitor& visit) const {
  constexpr std::size_t kReadBytes = 64 << 10;
  const bool prompts = ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1;
  std::string buffer(kReadBytes, '\0');
  // JSON may be much longer than the record that it becomes.
  LineSplitter lines(is_json() ? decode::kDecodedBytesMax : producer.record_bytes_max());
  std::int64_t number = 0;
  for (bool is_end = false; !is_end;) {
    // Ctrl-C is the usual way to stop typing, and Kafka's tool does not report it.
    if (is_interrupted() && (::isatty(STDIN_FILENO) == 1 || (is_kafka_tool_mode() && !is_json()))) break;
    if (is_interrupted())
      return base::fail(base::Errc::kCancelled, "Interrupted before the end of the input");
    if (prompts) {
      print_out(">");
      (void)flush_output();
    }
    const ssize_t size = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return base::fail(base::Error::from_errno(errno, "Failed to read standard input"));
    is_end = size == 0;
    lines.add(std::string_view(buffer).substr(0, static_cast<std::size_t>(size)));
    while (const auto line = lines.next(is_end)) TRY(visit(*line, ++number));
    producer.poll();
  }
  return {};
}

Result<std::int64_t> RecordInput::check_file(RecordProducer& producer) {
  constexpr std::size_t kKeptBytesMax = 256 << 20;
  struct stat status{};
  if (::fstat(STDIN_FILENO, &status) != 0 || !S_ISREG(status.st_mode)) return 0;
  const off_t start = ::lseek(STDIN_FILENO, 0, SEEK_CUR);
  std::deque<std::pair<InputRecord, std::int64_t>> kept;
  std::size_t bytes = 0;
  TRY(for_each_line(producer, [&](const LineSplitter::Line& line, std::int64_t number) -> Result<> {
    TRY_ASSIGN(auto record, record_of(line, number));
    bytes += line.size + sizeof(InputRecord);
    if (record && bytes <= kKeptBytesMax) kept.emplace_back(std::move(*record), number);
    return {};
  }));
  if (is_interrupted())
    return base::fail(base::Errc::kCancelled, "Interrupted while checking standard input");
  const bool has_all = bytes <= kKeptBytesMax;
  if (!has_all && ::lseek(STDIN_FILENO, start, SEEK_SET) < 0)
    return base::fail(base::Error::from_errno(errno, "Failed to rewind standard input"));
  const std::int64_t last = has_all ? INT64_MAX : kept.empty() ? 0 : kept.back().second;
  for (; !kept.empty(); kept.pop_front()) producer.send(kept.front().first, kept.front().second);
  return last;
}

Result<> RecordInput::send_all(RecordProducer& producer) {
  TRY_ASSIGN(const std::int64_t sent, is_json() ? check_file(producer) : 0);
  if (sent == INT64_MAX) return {};
  return for_each_line(producer, [&](const LineSplitter::Line& line, std::int64_t number) -> Result<> {
    if (number <= sent) return {};
    if (line.size > line.text.size() && !is_json()) {
      producer.report_failure(
          number, std::nullopt, line.size,
          fmt::format("the line is longer than {} bytes (max.request.size)", line.text.size()));
      return {};
    }
    TRY_ASSIGN(const auto record, record_of(line, number));
    if (record) producer.send(*record, number);
    return {};
  });
}

}  // namespace penstock::cli
