// Any file is either rejected with a line number, or yields objects that read back the same from JSON.
#include <nlohmann/json.hpp>

#include "base/assert.h"
#include "operator/resources/schema/manifest.h"
#include "tests/fuzz/run_input.h"

namespace penstock::testing {

void run_input(base::ByteReader& reader) {
  const auto documents =
      resources::parse_manifest(base::as_text(reader.rest()), resources::ManifestMode::kKubectl);
  if (!documents) {
    BASE_ASSERT(documents.error().what().contains("line "), "an error does not name its line");
    return;
  }
  for (const resources::ManifestDocument& document : *documents) {
    BASE_ASSERT(document.line_of("spec.items[1].a.b") >= 1, "a field has no line");
    // dump() throws if a string is not valid UTF-8.
    const auto again = resources::yaml_to_json(document.object->dump());
    BASE_ASSERT(again && *again == *document.object, "an object changes when it is read back");
  }
}

}  // namespace penstock::testing
