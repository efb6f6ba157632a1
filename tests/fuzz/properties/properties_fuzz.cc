// Any bytes as a .properties file. The entries must be UTF-8 and survive being written and read again, and a
// value that has a config type must keep its normalized form.
#include <string>
#include <string_view>

#include "base/assert.h"
#include "base/config.h"
#include "base/config_text.h"
#include "base/text_decoding.h"
#include "tests/fuzz/run_input.h"

namespace penstock::testing {
namespace {

std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (std::string_view("\\=:#! \t\f\r\n").contains(c)) out += '\\';
    out += c == '\n' ? 'n' : c == '\r' ? 'r' : c;
  }
  return out;
}

void check_types(std::string_view value) {
  using enum base::ConfigType;
  for (const base::ConfigType type : {kBoolean, kShort, kLong, kDouble, kList, kString}) {
    const auto normalized = base::normalize_config_value(type, value);
    BASE_ASSERT(!normalized || base::normalize_config_value(type, *normalized) == normalized,
                "normalizing a value twice changes it");
  }
}

}  // namespace

void run_input(base::ByteReader& input) {
  const auto properties = base::parse_properties(base::as_text(input.rest()));
  if (!properties) {
    BASE_ASSERT(properties.error().what().starts_with("line "), "an error names no line");
    return;
  }
  // The comment keeps a key that begins with U+FEFF from becoming a byte order mark.
  std::string written = "#\n";
  for (const auto& [key, value] : *properties) {
    BASE_ASSERT(base::is_well_formed_utf8(key) && base::is_well_formed_utf8(value), "an entry is not UTF-8");
    check_types(value);
    written += escaped(key) + "=" + escaped(value) + "\n";
  }
  const auto again = base::parse_properties(written);
  BASE_ASSERT(again && *again == *properties, "the entries changed when they were written and read again");
}

}  // namespace penstock::testing
