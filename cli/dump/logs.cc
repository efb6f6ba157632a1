#include <charconv>
#include <filesystem>

#include <fmt/format.h>

#include "cli/dump/batch_file.h"
#include "cli/dump/files.h"
#include "cli/framework/output.h"

namespace penstock::dump {

using base::Errc;
using base::fail;
using base::Result;
using cli::print_out;
using kafka::RecordBatchView;

namespace {

constexpr std::int64_t kOddLinesMax = 10'000;

std::string name_of(const std::string& path) { return std::filesystem::path(path).filename(); }

const char* time_name(const RecordBatchView& batch) {
  return batch.timestamp_type() == kafka::TimestampType::kCreateTime ? "CreateTime" : "LogAppendTime";
}

Result<> print_title(const std::string& path) {
  const std::string name = name_of(path);
  if (name == "bootstrap.checkpoint") {
    print_out("KRaft bootstrap snapshot\n");
    return {};
  }
  TRY_ASSIGN(const std::int64_t offset, base_offset_of(path));
  if (name.ends_with(".log")) {
    print_out("Log starting offset: {}\n", offset);
    return {};
  }
  TRY_ASSIGN(const std::int64_t epoch, base_offset_of(name.substr(name.find('-') + 1)));
  print_out("Snapshot end offset: {}, epoch: {}\n", offset, epoch);
  return {};
}

void print_batch(const RecordBatchView& batch, std::int64_t position) {
  const auto horizon = batch.delete_horizon_ms();
  const bool has_codec = batch.compression_id() <= std::to_underlying(kafka::Compression::kZstd);
  print_out(
      "baseOffset: {} lastOffset: {} count: {} baseSequence: {} lastSequence: {} producerId: {} "
      "producerEpoch: {} "
      "partitionLeaderEpoch: {} isTransactional: {} isControl: {} deleteHorizonMs: OptionalLong{} position: "
      "{} "
      "{}: {} size: {} magic: 2 compresscodec: {} crc: {} isvalid: {}\n",
      batch.base_offset().value(), batch.last_offset().value(), batch.count(), batch.base_sequence(),
      batch.last_sequence(), batch.producer_id().value(), batch.producer_epoch().value(),
      batch.leader_epoch().value(), batch.is_transactional(), batch.is_control(),
      horizon ? fmt::format("[{}]", *horizon) : ".empty", position, time_name(batch), batch.max_timestamp(),
      batch.size_bytes(), has_codec ? kafka::compression_name(batch.compression()) : "unknown", batch.crc(),
      batch.is_crc_valid());
}

void print_record(const RecordBatchView& batch, const kafka::Record& record, const Wishes& wishes) {
  std::string line;
  if (!wishes.skips_record_metadata) {
    const auto size = [](const std::optional<base::ByteSpan>& bytes) {
      return bytes ? std::ssize(*bytes) : -1;
    };
    std::vector<std::string_view> keys;
    for (const kafka::RecordHeader& header : record.headers()) keys.push_back(header.key);
    const bool has_sequence = batch.base_sequence() >= 0 && record.offset_delta >= 0;
    line = fmt::format(
        " offset: {} {}: {} keySize: {} valueSize: {} sequence: {} headerKeys: [{}]", record.offset.value(),
        time_name(batch), record.timestamp, size(record.key), size(record.value),
        has_sequence ? kafka::increment_sequence(batch.base_sequence(), record.offset_delta) : -1,
        fmt::join(keys, ","));
    if (batch.is_control()) line += " " + control_text(record);
  }
  if (wishes.decoder && !batch.is_control()) {
    const Decoded decoded = wishes.decoder(record);
    if (decoded.key) line += " key: " + *decoded.key;
    if (decoded.value) line += " payload: " + *decoded.value;
  }
  cli::write_verbatim(fmt::format("{}{}\n", line.empty() ? "" : "|", line));
}

}  // namespace

void Oddities::add(std::string title, std::string_view line) {
  if (++lines_ > kOddLinesMax) return;
  if (title != title_) text_ += title + "\n";
  title_ = std::move(title);
  text_ += fmt::format("{}\n", line);
}

std::string Oddities::text() const {
  return lines_ <= kOddLinesMax ? text_ : fmt::format("{}... and {} more\n", text_, lines_ - kOddLinesMax);
}

Result<std::int64_t> base_offset_of(const std::string& path) {
  const std::string name = name_of(path);
  std::int64_t offset = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), offset);
  if (error == std::errc() && offset >= 0 && (*end == '.' || *end == '-')) return offset;
  return fail(Errc::kInvalidArgument, fmt::format("{}: the file name must start with an offset", path));
}

Result<> print_log(const std::string& path, const Wishes& wishes, Oddities& oddities) {
  TRY(print_title(path));
  TRY_ASSIGN(BatchFile file, BatchFile::open(path, wishes.bytes_max.value_or(INT64_MAX)));
  std::optional<std::int64_t> last;
  std::int64_t position = 0;
  for (;;) {
    TRY_ASSIGN(const auto batch, file.read(position));
    if (!batch) break;
    print_batch(*batch, position);
    position += static_cast<std::int64_t>(batch->size_bytes());
    if (!wishes.is_deep) continue;
    TRY(file.each_record(*batch, [&](const kafka::Record& record) {
      const std::int64_t offset = record.offset.value();
      if (last && (offset <= *last || offset - 1 != *last))
        oddities.add("Non-consecutive offsets in " + path,
                     fmt::format("  {} is followed by {}", *last, offset));
      last = offset;
      print_record(*batch, record, wishes);
    }));
  }
  if (position < file.size() && !wishes.bytes_max)
    print_out("Found {} invalid bytes at the end of {}\n", file.size() - position, name_of(path));
  return {};
}

}  // namespace penstock::dump
