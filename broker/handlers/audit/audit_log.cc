#include "broker/handlers/audit/audit_log.h"

#include <mutex>
#include <utility>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "base/json_string.h"
#include "base/log_control.h"
#include "kafka/error_codes.h"

namespace penstock::handlers {

namespace {

constexpr base::Logger kAuditLog("audit");
constexpr std::size_t kAuditedFailuresMax = 100;

// A change that has timed out may still take effect.
bool is_audited_failure(std::int16_t error_code) {
  return error_code != 0 && error_code != AuditEntries::kUnknownResult &&
         error_code != kafka::to_wire(kafka::ErrorCode::kRequestTimedOut);
}

std::string_view audited_result(std::int16_t error_code) {
  if (error_code == AuditEntries::kUnknownResult) return "UNKNOWN";
  return error_code == 0 ? "OK" : kafka::error_name(static_cast<kafka::ErrorCode>(error_code));
}

// Any client can cause failures, so their lines are limited for the whole process.
bool admit_audited_failure(base::MonoTime now) {
  static std::mutex mutex;
  static base::MonoTime second_ends_at{};
  static std::size_t lines = 0;
  const std::lock_guard lock(mutex);
  if (now >= second_ends_at) {
    second_ends_at = now + base::seconds(1);
    lines = 0;
  }
  return ++lines <= kAuditedFailuresMax;
}

}  // namespace

std::string audit_field(std::string_view key, std::string_view value) {
  const std::string shown = fmt::format("{}{}", value.substr(0, kAuditValueBytesMax),
                                        value.size() > kAuditValueBytesMax ? "..." : "");
  return fmt::format(" {}={}", key, base::quoted_name(shown));
}

bool is_audit_enabled() { return base::log_level_of("audit") <= base::LogLevel::kInfo; }

bool write_audit_line(base::MonoTime now, std::string_view action, std::string_view result, bool is_failure,
                      std::string_view fields) {
  if (is_failure && !admit_audited_failure(now)) return false;
  // This bypasses the rate limit of ordinary log lines.
  base::write_log_always(base::LogLevel::kInfo, "audit",
                         fmt::format("action={} result={}{}", action, result, fields));
  return true;
}

void report_omitted_audit_lines(std::size_t count, std::string_view action, std::string_view sender) {
  kAuditLog.info("Left out {} lines of the audit log because of its limits: action={}{}", count, action,
                 sender);
}

void AuditEntries::add(std::int16_t error_code, std::string fields) {
  // Failures must not take the place of the same request's changes.
  if (entries_.size() == kEntriesMax ||
      (is_audited_failure(error_code) && ++failures_ > kAuditedFailuresMax)) {
    ++omitted_;
    return;
  }
  entries_.push_back({error_code, std::move(fields)});
}

aio::Task<> AuditEntries::write(const RequestContext& context, std::string_view action) const {
  constexpr std::size_t kLinesPerTurn = 128;
  const bool is_enabled = is_audit_enabled();
  const std::string sender =
      audit_field("principal", context.principal) + audit_field("address", context.client_host) +
      audit_field("listener", context.listener_name) + audit_field("client", context.client_id.value_or(""));
  std::size_t omitted = omitted_;
  std::size_t count = 0;
  for (const auto& [error_code, fields] : entries_) {
    if (++count % kLinesPerTurn == 0) co_await aio::yield(context.reactor);
    if (!is_enabled) continue;
    if (!write_audit_line(context.reactor.now(), action, audited_result(error_code),
                          is_audited_failure(error_code), sender + fields))
      ++omitted;
  }
  if (omitted > 0) report_omitted_audit_lines(omitted, action, sender);
}

}  // namespace penstock::handlers
