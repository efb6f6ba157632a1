// Prints the records of the console consumers as text, JSON or YAML, after decoding them.
//
// A part that cannot be decoded is printed as its bytes. The reason is in the JSON or YAML, or on stderr.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cli/client/answer.h"
#include "cli/framework/options.h"
#include "cli/records/record_decoder.h"
#include "cli/records/record_printer.h"

namespace penstock::cli {

class ConsoleFormatter {
 public:
  // Reads --output, the formatter properties and the options for decoding, and warns of Java classes.
  // ERRORS: kInvalidArgument, and those of reading a file.
  static base::Result<ConsoleFormatter> of(const Options& options);

  // Writes a record to the buffer of standard output, and returns the number of bytes.
  std::size_t print(std::string_view topic, OutputRecord record);

  // ERRORS: kCorrupt if anything could not be decoded, unless --skip-message-on-error is set.
  base::Result<> check_decoded() const;

 private:
  ConsoleFormatter(const base::Properties& properties, Format format, RecordDecoder decoder)
      : printer_(properties), format_(format), decoder_(std::move(decoder)) {}

  void format_text(std::string_view topic, OutputRecord& record);
  void format_structured(std::string_view topic, OutputRecord& record);

  RecordPrinter printer_;
  Format format_;
  RecordDecoder decoder_;
  bool tolerates_failures_ = false;
  std::int64_t failure_count_ = 0;
  std::string text_;
};

}  // namespace penstock::cli
