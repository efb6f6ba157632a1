#include "cli/kube/broker_notes.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "operator/kube/object/object.h"

namespace penstock::cli {

using kube::Json;
using kube::number_at;
using kube::text_at;

std::string broker_notes(const Json& broker) {
  const std::string title = fmt::format("  broker {}", number_at(broker, "/id", -1));
  std::string text;
  if (const std::int64_t count = number_at(broker, "/mendedSegments", 0); count > 0)
    text += fmt::format("{}: corrupt segments repaired: {}\n", title, count);
  if (const std::int64_t count = number_at(broker, "/damagedSegments", 0); count > 0)
    text += fmt::format("{}: corrupt segments not repaired: {}\n", title, count);
  for (const Json& lost : kube::list_at(broker, "/damage")) {
    text += fmt::format("    {}, offsets {} to {}: {}\n", text_at(lost, "/partition"),
                        number_at(lost, "/firstOffset", -1), number_at(lost, "/lastOffset", -1),
                        text_at(lost, "/reason"));
  }
  for (const Json& one : kube::list_at(broker, "/throttled")) {
    text += title + ": throttling";
    for (const char* kind : {"user", "client"}) {
      if (const std::string name = kube::member_text(one, kind); !name.empty())
        text += fmt::format(" {} '{}'", kind, name);
    }
    text += " for exceeding " + text_at(one, "/quota") + "\n";
  }
  return text;
}

}  // namespace penstock::cli
