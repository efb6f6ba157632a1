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

namespace {

std::unexpected<base::Error> interrupted_input() {
  return base::fail(base::Errc::kCancelled, "Interrupted before the end of the input");
}

}  // namespace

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

Result<> RecordInput::add_record(const LineSplitter::Line& line, std::int64_t number,
                                 producer::RecordChunk& records) {
  const auto invalid = [number](std::string why) {
    if (why.contains("invalid literal")) why += "; put a string in double quotes";
    if (why.contains("end of input")) why += "; put each record on one line, as jq -c does";
    return refuse(fmt::format("line {}: {}", number, why));
  };
  std::string_view text = line.text;
  // Kafka's tool keeps a byte order mark in the first record.
  if (number == 1 && text.starts_with(base::kByteOrderMark) && !is_json() && !is_kafka_tool_mode())
    text.remove_prefix(base::kByteOrderMark.size());
  if (is_json()) {
    if (line.size > text.size()) return invalid(fmt::format("The line is longer than {} bytes", text.size()));
    if (text.starts_with(base::kByteOrderMark)) text.remove_prefix(base::kByteOrderMark.size());
    if (base::trim(text).empty()) return {};
  }
  Result<InputRecord> record = is_whole_record_ ? read_record_json(text) : reader_.read(text, number);
  if (!record) return is_whole_record_ ? invalid(record.error().what()) : base::fail(record.error());
  if (keeps_partitions_ && !record->partition)
    return invalid("partition is missing, which --keep-partitions requires");
  if (!keeps_partitions_) record->partition = common_.partition;
  if (common_.key) record->key = common_.key;
  for (const auto& header : common_.headers) record->headers.push_back(header);
  if (const Result<> encoded = encoder_.encode(*record); !encoded) return invalid(encoded.error().what());
  const auto bytes = [](const std::optional<std::string>& text) { return text.transform(base::as_bytes); };
  headers_.clear();
  for (const auto& [key, value] : record->headers) headers_.push_back({key, bytes(value)});
  records.add({.tag = number,
               .key = bytes(record->key),
               .value = bytes(record->value),
               .headers = headers_,
               .timestamp = record->timestamp,
               .partition = record->partition});
  return {};
}

Result<> RecordInput::for_each_line(std::size_t line_bytes_max, const LineVisitor& visit,
                                    const ReadVisitor& after_read) const {
  constexpr std::size_t kReadBytes = 64 << 10;
  const bool prompts = ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1;
  std::string buffer(kReadBytes, '\0');
  LineSplitter lines(line_bytes_max);
  std::int64_t number = 0;
  for (bool is_end = false; !is_end;) {
    // Ctrl-C is the usual way to stop typing, and Kafka's tool does not report it.
    if (is_interrupted() && (::isatty(STDIN_FILENO) == 1 || (is_kafka_tool_mode() && !is_json()))) break;
    if (is_interrupted()) return interrupted_input();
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
    if (!after_read() && !is_interrupted()) break;
  }
  return {};
}

Result<std::optional<std::int64_t>> RecordInput::check_file(producer::RecordProducer& sender) {
  constexpr std::size_t kKeptBytesMax = 256 << 20;
  struct stat status{};
  if (!is_json() || ::fstat(STDIN_FILENO, &status) != 0 || !S_ISREG(status.st_mode)) return 0;
  const off_t start = ::lseek(STDIN_FILENO, 0, SEEK_CUR);
  std::deque<producer::RecordChunk> kept;
  producer::RecordChunk records;
  std::size_t bytes = 0;
  std::int64_t last_line = 0;
  std::int64_t last_kept_line = 0;
  const auto add = [&](const LineSplitter::Line& line, std::int64_t number) {
    last_line = number;
    return add_record(line, number, records);
  };
  TRY(for_each_line(decode::kDecodedBytesMax, add, [&] {
    bytes += records.size_bytes();
    if (bytes <= kKeptBytesMax) {
      kept.push_back(records);  // A copy has no spare capacity.
      last_kept_line = last_line;
    }
    records.clear();
    return true;
  }));
  if (is_interrupted())
    return base::fail(base::Errc::kCancelled, "Interrupted while checking standard input");
  const bool has_all = last_kept_line == last_line;
  if (!has_all && ::lseek(STDIN_FILENO, start, SEEK_SET) < 0)
    return base::fail(base::Error::from_errno(errno, "Failed to rewind standard input"));
  for (; !kept.empty(); kept.pop_front()) {
    if (is_interrupted()) return interrupted_input();
    if (!sender.send(std::move(kept.front()))) return std::nullopt;
  }
  return has_all ? std::nullopt : std::optional(last_kept_line);
}

Result<> RecordInput::send_all(producer::RecordProducer& sender, producer::LineOutcomes& outcomes) {
  TRY_ASSIGN(const std::optional<std::int64_t> sent, check_file(sender));
  if (!sent) return {};
  producer::RecordChunk records;
  const auto add = [&, skipped = *sent](const LineSplitter::Line& line, std::int64_t number) -> Result<> {
    if (number <= skipped) return {};
    if (line.size <= line.text.size() || is_json()) return add_record(line, number, records);
    outcomes.report_failure(
        number, -1, static_cast<std::int64_t>(line.size),
        fmt::format("the line is longer than {} bytes; raise max.request.size with --command-property",
                    line.text.size()));
    return {};
  };
  const auto send = [&] {
    const bool is_running = sender.send(records);
    records.clear();
    return is_running;
  };
  // JSON may be much longer than the record that it becomes.
  Result<> done = for_each_line(is_json() ? decode::kDecodedBytesMax : sender.record_bytes_max(), add, send);
  send();  // These are the lines before an invalid one.
  return done;
}

}  // namespace penstock::cli
