// Converts the lines of standard input to records, as the options of `penstock produce` say.
//
// Bounds:  it holds one line, and up to 256 MiB of the records of a file that it has checked.
// Threads: one. It blocks while it reads.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cli/framework/options.h"
#include "cli/records/line_reader.h"
#include "cli/records/record_encoder.h"
#include "cli/records/record_producer.h"

namespace penstock::cli {

class RecordInput {
 public:
  // ERRORS: kInvalidArgument; those of RecordEncoder::of().
  static base::Result<RecordInput> of(const Options& options, const std::string& topic);

  // Returns whether the lines are JSON, so that an invalid one stops the command.
  bool is_json() const { return is_whole_record_ || encoder_.has_schema(); }
  // A file of JSON is checked before its first record is sent. A pipe can be read only once, and may never
  // end. ERRORS: a line cannot be read, parsed or encoded.
  base::Result<> send_all(RecordProducer& producer);

 private:
  using LineVisitor = std::function<base::Result<>(const LineSplitter::Line&, std::int64_t number)>;

  base::Result<> read_options(const Options& options);
  // Returns nothing for a blank line between lines of JSON.
  base::Result<std::optional<InputRecord>> record_of(const LineSplitter::Line& line, std::int64_t number);
  // Sends the first records of a file if all its lines are valid. Returns the number of their last line.
  base::Result<std::int64_t> check_file(RecordProducer& producer);
  base::Result<> for_each_line(RecordProducer& producer, const LineVisitor& visit) const;

  LineReader reader_;
  RecordEncoder encoder_;
  InputRecord common_;  // This has the key, the partition and the headers that the options give each record.
  bool is_whole_record_ = false;
  bool keeps_partitions_ = false;
};

}  // namespace penstock::cli
