// Encodes the JSON keys and values that `penstock produce` reads, with the schemas that its options select.
//
// Threads: one. of() blocks while it fetches the schemas.
#pragma once

#include <optional>
#include <string>

#include "cli/decode/field_encoder.h"
#include "cli/framework/options.h"
#include "cli/records/line_reader.h"

namespace penstock::cli {

class RecordEncoder {
 public:
  // Warns of JSON Schema keywords that it does not check. `has_keys` says whether the lines have keys.
  // ERRORS: those of read_schema_options(), RegistryClient and FieldEncoder::create().
  static base::Result<RecordEncoder> of(const Options& options, const std::string& topic, bool has_keys);

  bool has_schema() const { return of_keys_ || of_values_; }
  // Replaces each part that has a schema and is not null.
  // ERRORS: the part is JSON's null; those of FieldEncoder::encode().
  base::Result<> encode(InputRecord& record) const;

 private:
  std::optional<decode::FieldEncoder> of_keys_, of_values_;
};

}  // namespace penstock::cli
