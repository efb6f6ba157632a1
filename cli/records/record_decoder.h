// Decodes the keys, values and headers that a console consumer prints, by their deserializers and schemas.
//
// Threads: one. It blocks while it fetches a schema.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/config.h"
#include "cli/decode/field_decoder.h"
#include "cli/decode/java_numbers.h"
#include "cli/framework/options.h"
#include "cli/records/record_printer.h"

namespace penstock::registry {
class BlockingRegistry;
}

namespace penstock::cli {

struct DecodedPart {
  // This is JSON if there is a schema type, and otherwise a number as Java prints it.
  base::Result<std::string> text;
  std::string_view schema_type{};
  std::optional<decode::SchemaId> schema_id{};
  std::string record_type{};
};

// Each function returns nothing for a part that is null, or that is to be printed as it is.
class RecordDecoder {
 public:
  // Warns of deserializers that it does not have. `formatting` has the formatter properties.
  // ERRORS: those of read_schema_options().
  static base::Result<RecordDecoder> of(const Options& options, const base::Properties& formatting);

  std::optional<DecodedPart> decode_key(std::string_view topic, const OutputRecord& record) const;
  std::optional<DecodedPart> decode_value(std::string_view topic, const OutputRecord& record) const;
  std::optional<DecodedPart> decode_header(std::optional<std::string_view> bytes) const;

 private:
  struct Deserializer {
    bool uses_schemas = true;
    std::optional<decode::NumberType> number{};
  };

  static Deserializer deserializer_of(const Options& options, const base::Properties& formatting,
                                      const base::Properties& overrides, const std::string& part);
  std::optional<DecodedPart> decode_part(std::string_view topic, const OutputRecord& record,
                                         bool is_key) const;

  Deserializer of_keys_, of_values_, of_headers_;
  decode::SchemaFiles files_;
  std::shared_ptr<registry::BlockingRegistry> registry_;
};

}  // namespace penstock::cli
