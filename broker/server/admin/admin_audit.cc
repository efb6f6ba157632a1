#include "broker/server/admin/admin_audit.h"

#include <array>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/net/http_routes.h"
#include "broker/handlers/audit/audit_log.h"
#include "broker/server/env/json_text.h"

namespace penstock::server {
namespace {

// Each pair is a member of a request body and its field. Other members are not logged, because they may be
// secret.
constexpr auto kAuditedMembers = std::to_array<std::pair<const char*, const char*>>({
    {"action", "job"},
    {"backup", "backup"},
    {"prefix", "prefix"},
    {"full", "full"},
    {"untilMs", "until_ms"},
    {"suspendRetention", "suspend_retention"},
    {"brokerId", "node"},
    {"epoch", "epoch"},
    {"holder", "holder"},
    {"rack", "rack"},
    {"logger", "logger"},
    {"level", "level"},
    {"seconds", "seconds"},
    {"topics", "topics"},
    {"groups", "groups"},
});

bool is_audited(const net::HttpRequest& request, int status) {
  if (status == 401 || status == 403) return true;
  // The operator repeats these requests for as long as it waits.
  const std::string_view path = net::path_of(request);
  if (status == 409 && (path == "/v1/stop-reservations" || path == "/v1/resting-brokers")) return false;
  return request.method != "GET";
}

std::string result_of_reply(const net::HttpReply& reply) {
  if (reply.status == 202) return "ACCEPTED";
  if (reply.status != 200) return fmt::format("HTTP_{}", reply.status);
  // The controller refuses to fence a broker with status 200.
  const auto body = read_json_object(reply.body);
  return body && body->contains("fenced") && body->at("fenced") == "false" ? "REFUSED" : "OK";
}

std::string audited_members(const std::string& body, bool is_failure) {
  const auto members = read_json_object(body);
  if (!members) return {};
  std::string fields;
  for (const auto& [member, field] : kAuditedMembers) {
    const auto found = members->find(member);
    if (found == members->end()) continue;
    // The objects of a change are not truncated. The server limits the size of a body.
    fields += is_failure ? handlers::audit_field(field, found->second)
                         : fmt::format(" {}={}", field, quoted_name(found->second));
  }
  return fields;
}

}  // namespace

void audit_admin_request(base::MonoTime now, std::string_view principal, const net::HttpRequest& request,
                         const net::HttpReply& reply) {
  using handlers::audit_field;
  constexpr std::string_view kAction = "AdminApi";
  if (!is_audited(request, reply.status)) return;
  const bool is_failure = reply.status >= 400;
  const std::string sender = audit_field("principal", principal) + audit_field("address", request.peer_host);
  const std::string fields = sender + audit_field("method", request.method) +
                             audit_field("path", net::path_of(request)) +
                             audited_members(request.body, is_failure);
  if (!handlers::write_audit_line(now, kAction, result_of_reply(reply), is_failure, fields))
    handlers::report_omitted_audit_lines(1, kAction, sender);
}

}  // namespace penstock::server
