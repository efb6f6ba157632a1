// The files of a partition as text, line by line as Kafka's DumpLogSegments prints them.
//
// Source: docs/internals/formats.
// Threads: one; calls block and write to stdout.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "cli/dump/decoders.h"

namespace penstock::dump {

struct Wishes {
  bool is_deep = false;  // A line for each record too.
  Decoder decoder;       // Empty: no keys and values.
  bool skips_record_metadata = false;
  std::optional<std::int64_t> bytes_max;   // Of a log.
  std::int64_t batch_bytes_max = 5 << 20;  // Where an index points.
  bool only_checks_sanity = false;
  bool only_verifies = false;
};

// What does not fit together, for stderr after all files. Beyond 10,000 lines they are only counted.
class Oddities {
 public:
  // The title is written once for the lines that have it in a row.
  void add(std::string title, std::string_view line);
  std::string text() const;

 private:
  std::string title_;
  std::string text_;
  std::int64_t lines_ = 0;
};

// ERRORS of all: kNotFound, kIo, kCorrupt, kUnsupported, kInvalidArgument (a name that has no offset), after
// what could be printed.
base::Result<> print_log(const std::string& path, const Wishes& wishes,
                         Oddities& oddities);  // Or .checkpoint.
base::Result<> print_offset_index(const std::string& path, const Wishes& wishes, Oddities& oddities);
base::Result<> print_time_index(const std::string& path, const Wishes& wishes, Oddities& oddities);
base::Result<> print_transaction_index(const std::string& path, const Wishes& wishes, Oddities& oddities);
base::Result<> print_producers(const std::string& path, const Wishes& wishes, Oddities& oddities);

// The number that a file's name begins with. ERRORS: kInvalidArgument.
base::Result<std::int64_t> base_offset_of(const std::string& path);

}  // namespace penstock::dump
