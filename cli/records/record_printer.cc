#include "cli/records/record_printer.h"

#include <fmt/format.h>

#include "base/config_text.h"

namespace penstock::cli {

RecordPrinter::RecordPrinter(const base::Properties& properties) {
  const auto read_flag = [&](std::string_view name, bool& flag) {
    const auto found = properties.find(name);
    if (found != properties.end()) flag = base::parse_config_boolean(found->second).value_or(false);
  };
  const auto read_text = [&](std::string_view name, std::string& text) {
    if (const auto found = properties.find(name); found != properties.end()) text = found->second;
  };
  read_flag("print.timestamp", prints_timestamp_);
  read_flag("print.partition", prints_partition_);
  read_flag("print.offset", prints_offset_);
  read_flag("print.delivery", prints_delivery_);
  read_flag("print.epoch", prints_epoch_);
  read_flag("print.headers", prints_headers_);
  read_flag("print.key", prints_key_);
  read_flag("print.value", prints_value_);
  read_text("key.separator", separator_);
  read_text("line.separator", line_end_);
  read_text("headers.separator", headers_separator_);
  read_text("null.literal", null_literal_);
}

void RecordPrinter::append(const OutputRecord& record, std::string& out) const {
  bool is_first = true;
  const auto column = [&]() -> std::string& {
    return std::exchange(is_first, false) ? out : out += separator_;
  };
  if (prints_timestamp_) {
    column() += record.timestamp
                    ? fmt::format("{}:{}", record.is_log_append_time ? "LogAppendTime" : "CreateTime",
                                  *record.timestamp)
                    : "NO_TIMESTAMP";
  }
  if (prints_partition_) column() += fmt::format("Partition:{}", record.partition);
  if (prints_offset_) column() += fmt::format("Offset:{}", record.offset);
  if (prints_delivery_)
    column() +=
        record.delivery_count ? fmt::format("Delivery:{}", *record.delivery_count) : "Delivery:NOT_PRESENT";
  if (prints_epoch_) column() += "Epoch:NOT_PRESENT";
  if (prints_headers_) {
    column() += record.headers.empty() ? "NO_HEADERS" : "";
    for (std::string_view separator; const auto& [key, value] : record.headers)
      out.append(std::exchange(separator, headers_separator_))
          .append(key)
          .append(":")
          .append(value.value_or(null_literal_));
  }
  if (prints_key_) column() += record.key.value_or(null_literal_);
  if (prints_value_) column() += record.value.value_or(null_literal_);
  if (!is_first) out += line_end_;
}

const char* RecordPrinter::ambiguity_of(const OutputRecord& record) const {
  const auto has_line_break = [this](std::optional<std::string_view> bytes) {
    // A reader of lines also ends one at a carriage return.
    return bytes && (line_end_ == "\n" ? bytes->contains('\n') || bytes->contains('\r')
                                       : !line_end_.empty() && bytes->contains(line_end_));
  };
  if (prints_value_ && !record.value) return "is a tombstone";
  if ((prints_value_ && has_line_break(record.value)) || (prints_key_ && has_line_break(record.key)))
    return "contains a line separator";
  return prints_key_ && prints_value_ && record.key && record.key->contains(separator_)
             ? "has the key separator in its key"
             : nullptr;
}

}  // namespace penstock::cli
