// Decides in which order a cut reads the ends of topics. A record must not be in a backup without the records
// that it refers to. A source's position refers to its records, and a record refers to its schema.
//
// Threads: It is a value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace penstock::backup {

enum class CutStage : std::uint8_t { kPositions, kRecords, kSchemas };

struct CutOrder {
  // These are the user's patterns. They take precedence over the usual names.
  std::vector<std::string> position_topics{};
  std::vector<std::string> schema_topics{};

  CutStage stage_of(std::string_view topic) const;
};

}  // namespace penstock::backup
