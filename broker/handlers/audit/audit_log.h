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

bool is_audit_enabled();
// Returns false if the limit for failures leaves the line out. `fields` is a concatenation of audit_field().
bool write_audit_line(base::MonoTime now, std::string_view action, std::string_view result, bool is_failure,
                      std::string_view fields);
void report_omitted_audit_lines(std::size_t count, std::string_view action, std::string_view sender);

class AuditEntries {
 public:
  static constexpr std::size_t kEntriesMax = 20'000;
  // This stands for the error code of a request that may or may not have taken effect.
  static constexpr std::int16_t kUnknownResult = INT16_MIN;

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
