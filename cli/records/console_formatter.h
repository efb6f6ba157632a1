// Prints the records of the console consumers as text, JSON or YAML, after decoding them.
//
// A part that cannot be decoded is printed as its bytes. The reason is in the JSON or YAML, or on stderr.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/client/format.h"
#include "cli/decode/json_writer.h"
#include "cli/decode/record_filter.h"
#include "cli/framework/options.h"
#include "cli/records/record_decoder.h"
#include "cli/records/record_printer.h"

namespace penstock::cli {

class ConsoleFormatter {
 public:
  // Reads --output, the formatter properties and the options for decoding, and warns of Java classes.
  // ERRORS: kInvalidArgument, and those of reading a file.
  static base::Result<ConsoleFormatter> of(const Options& options);

  // Returns whether the record passes --key, --search and --where.
  bool selects(std::string_view topic, const OutputRecord& record) {
    return (!key_filter_ && !text_filter_ && !field_filter_) || passes_filters(topic, record);
  }
  // Writes a record to the buffer of standard output, and returns the number of bytes.
  std::size_t print(std::string_view topic, OutputRecord record);
  // Like print(), but prints nothing of a record with a part that cannot be decoded. ERRORS: kCorrupt.
  base::Result<> print_if_decodable(std::string_view topic, OutputRecord record);

  // ERRORS: kCorrupt if anything could not be decoded, unless --skip-message-on-error is set.
  base::Result<> check_decoded() const;

 private:
  ConsoleFormatter(const base::Properties& properties, Format format, RecordDecoder decoder)
      : printer_(properties), format_(format), decoder_(std::move(decoder)) {}

  bool passes_filters(std::string_view topic, const OutputRecord& record);
  // Sets text_ and failures_.
  void format_record(std::string_view topic, OutputRecord& record);
  void add_failure(std::string_view part, std::string_view topic, const OutputRecord& record,
                   const base::Error& cause);
  void write_text() const;
  void format_text(std::string_view topic, OutputRecord& record);
  void format_structured(std::string_view topic, OutputRecord& record);

  RecordPrinter printer_;
  Format format_;
  RecordDecoder decoder_;
  std::optional<std::string> key_filter_;
  std::optional<decode::TextFilter> text_filter_;
  std::optional<decode::FieldFilter> field_filter_;
  bool is_raw_ = false;  // The decoder serves only the filters.
  bool warns_of_ambiguity_ = false;
  std::int64_t unsearched_count_ = 0;  // The filters rejected this many records that could not be decoded.
  decode::JsonWriter json_;
  bool tolerates_failures_ = false;
  std::int64_t failure_count_ = 0;
  std::string text_;
  std::vector<std::string>
      failures_;  // These describe the parts of the current record that were not decoded.
};

}  // namespace penstock::cli
