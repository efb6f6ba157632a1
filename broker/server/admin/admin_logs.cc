// /v1/log-levels and /v1/request-log.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "broker/handlers/loggers.h"
#include "broker/server/admin/admin_api.h"
#include "broker/server/env/json_text.h"

namespace penstock::server {

namespace {

using handlers::RequestLog;
using Object = std::map<std::string, std::string>;

std::optional<std::string> take(Object& object, const std::string& name) {
  auto found = object.extract(name);
  return found.empty() ? std::nullopt : std::optional(std::move(found.mapped()));
}

base::Result<> check_all_taken(const Object& object) {
  if (object.empty()) return {};
  return base::fail(base::Errc::kInvalidArgument, fmt::format("{}: unknown field", object.begin()->first));
}

base::Result<handlers::LoggerChange> read_change(const std::string& body) {
  TRY_ASSIGN(Object object, read_json_object(body));
  handlers::LoggerChange change{.logger = take(object, "logger").value_or("root"),
                                .level = take(object, "level").value_or("")};
  TRY(check_all_taken(object));
  change.level = base::to_upper(change.level);
  if (change.level == "DEFAULT") change.operation = handlers::LoggerChange::kDelete;
  if (const auto refused = handlers::check_logger_changes({change}))
    return base::fail(base::Errc::kInvalidArgument, refused.message);
  return change;
}

base::Result<RequestLog::Filter> read_filter(const std::string& body, base::MonoTime now) {
  TRY_ASSIGN(Object object, read_json_object(body));
  TRY_ASSIGN(const std::int64_t seconds, json_integer(object, "seconds"));
  constexpr std::int64_t kSecondsMax = RequestLog::kTimeMax / base::seconds(1);
  if (seconds < 1 || seconds > kSecondsMax)
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("seconds: must be between 1 and {}", kSecondsMax));
  object.erase("seconds");
  RequestLog::Filter filter{.client = take(object, "client"),
                            .user = take(object, "user"),
                            .topic = take(object, "topic"),
                            .until = now + base::seconds(seconds)};
  TRY(check_all_taken(object));
  if (filter.user && !filter.user->contains(':')) filter.user = "User:" + *filter.user;
  return filter;
}

}  // namespace

base::Result<std::string> AdminApi::log_levels(const net::HttpRequest& request) const {
  const base::MonoTime now = parts_.reactor.now();
  if (request.method == "POST") {
    TRY_ASSIGN(const handlers::LoggerChange change, read_change(request.body));
    handlers::change_loggers({change}, "the admin port", &parts_.request_log, now);
  }
  std::string text;
  for (const auto& [name, level] : handlers::logger_levels(&parts_.request_log, now))
    text += fmt::format(R"({}"{}":"{}")", text.empty() ? '{' : ',', name, level);
  return text + "}";
}

base::Result<std::string> AdminApi::request_log(const net::HttpRequest& request) const {
  const base::MonoTime now = parts_.reactor.now();
  if (request.method == "POST") {
    TRY_ASSIGN(RequestLog::Filter wanted, read_filter(request.body, now));
    parts_.request_log.start(std::move(wanted), now);
  }
  if (request.method == "DELETE") parts_.request_log.stop();
  const auto filter = parts_.request_log.filter(now);
  if (!filter) return R"({"seconds":0})";
  std::string text =
      fmt::format(R"({{"seconds":{})", std::chrono::ceil<base::seconds>(filter->until - now).count());
  for (const auto& [name, value] :
       {std::pair("client", filter->client), {"user", filter->user}, {"topic", filter->topic}})
    if (value) text += fmt::format(R"(,"{}":{})", name, json_string(*value));
  return text + "}";
}

}  // namespace penstock::server
