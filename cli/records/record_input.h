// Converts the lines of standard input to records, as the options of `penstock produce` say.
//
// Bounds:  it holds one line, and up to 256 MiB of the records of a file that it has checked.
// Threads: one. It blocks while it reads.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/framework/options.h"
#include "cli/producer/record_producer.h"
#include "cli/records/line_reader.h"
#include "cli/records/record_encoder.h"

namespace penstock::cli {

class RecordInput {
 public:
  // ERRORS: kInvalidArgument; those of RecordEncoder::of().
  static base::Result<RecordInput> of(const Options& options, const std::string& topic);

  // Returns whether the lines are JSON, so that an invalid one stops the command.
  bool is_json() const { return is_whole_record_ || encoder_.has_schema(); }
  // A file of JSON is checked before its first record is sent. A pipe can be read only once, and may never
  // end. ERRORS: a line cannot be read, parsed or encoded.
  base::Result<> send_all(producer::RecordProducer& sender, producer::LineOutcomes& outcomes);

 private:
  using LineVisitor = std::function<base::Result<>(const LineSplitter::Line&, std::int64_t number)>;
  // It runs after the lines of each read, and returns whether to continue.
  using ReadVisitor = std::function<bool()>;

  base::Result<> read_options(const Options& options);
  // Adds nothing for a blank line between lines of JSON.
  base::Result<> add_record(const LineSplitter::Line& line, std::int64_t number,
                            producer::RecordChunk& records);
  // Sends the first records of a file if all its lines are valid. Returns the number of their last line, or
  // nothing if no line is left to send.
  base::Result<std::optional<std::int64_t>> check_file(producer::RecordProducer& sender);
  base::Result<> for_each_line(std::size_t line_bytes_max, const LineVisitor& visit,
                               const ReadVisitor& after_read) const;

  LineReader reader_;
  RecordEncoder encoder_;
  InputRecord common_;  // This has the key, the partition and the headers that the options give each record.
  std::vector<kafka::RecordHeader> headers_;  // add_record() reuses this for each record.
  bool is_whole_record_ = false;
  bool keeps_partitions_ = false;
};

}  // namespace penstock::cli
