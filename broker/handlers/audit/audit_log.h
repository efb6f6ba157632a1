// Writes one line for each object of an administrative request. docs/security/audit.md has the format.
//
// Threads: Any reactor may write.
// Bounds: A request has at most AuditEntries::kEntriesMax lines, and a node writes at most 100 lines per
// second for failures. Lines that are left out are counted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/handlers/handler.h"

namespace penstock::handlers {

inline constexpr std::size_t kAuditValueBytesMax = 512;

// Returns ` KEY="VALUE"`. The value is escaped, and truncated to kAuditValueBytesMax.
std::string audit_field(std::string_view key, std::string_view value);

class AuditEntries {
 public:
  static constexpr std::size_t kEntriesMax = 20'000;

  // `fields` is a concatenation of audit_field().
  void add(std::int16_t error_code, std::string fields);
  aio::Task<> write(const RequestContext& context, std::string_view action) const;

 private:
  struct Entry {
    std::int16_t error_code;
    std::string fields;
  };

  std::vector<Entry> entries_;
  std::size_t failures_ = 0;
  std::size_t omitted_ = 0;
};

}  // namespace penstock::handlers
