#include "broker/handlers/request_log.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "base/json_string.h"
#include "base/log_control.h"

namespace penstock::handlers {

namespace {

constexpr std::size_t kNameBytesMax = 256;

void say(std::string_view text) { base::write_log_always(base::LogLevel::kInfo, "requests", text); }

std::string field(std::string_view key, std::string_view name) {
  return fmt::format(" {}={}", key, base::quoted_name(name.substr(0, kNameBytesMax)));
}

std::string_view field_of_kind(security::ResourceKind kind) {
  if (kind == security::ResourceKind::kTopic) return "topic";
  if (kind == security::ResourceKind::kGroup) return "group";
  return kind == security::ResourceKind::kTransactionalId ? "transactional_id" : "";
}

}  // namespace

void RequestTrace::note(security::ResourceKind kind, std::string_view name) {
  const bool is_awaited = kind == security::ResourceKind::kTopic && awaited_topic_ == name;
  if (is_awaited) awaited_topic_.reset();
  if (field_of_kind(kind).empty() || (has_more_names_ && !is_awaited)) return;
  std::string text = field(field_of_kind(kind), name);
  if (std::ranges::find(names_, text) != names_.end()) return;
  if (names_.size() < kNamesMax || is_awaited) {
    names_.push_back(std::move(text));
  } else {
    has_more_names_ = true;
  }
}

void RequestLog::start(Filter filter, base::MonoTime now) {
  const std::lock_guard lock(mutex_);
  filter_ = std::move(filter);
  is_on_ = true;
  say(fmt::format("Request logging enabled for {} s{}{}{}", (filter_.until - now) / base::seconds(1),
                  filter_.client ? field("client", *filter_.client) : "",
                  filter_.user ? field("user", *filter_.user) : "",
                  filter_.topic ? field("topic", *filter_.topic) : ""));
}

void RequestLog::stop() {
  const std::lock_guard lock(mutex_);
  end_if_due(base::MonoTime::max());
}

std::optional<RequestLog::Filter> RequestLog::filter(base::MonoTime now) {
  const std::lock_guard lock(mutex_);
  end_if_due(now);
  return is_on_ ? std::optional(filter_) : std::nullopt;
}

void RequestLog::end_if_due(base::MonoTime now) {
  if (now < filter_.until || !is_on_.exchange(false)) return;
  tell_left_out();
  say("Request logging disabled");
}

void RequestLog::tell_left_out() {
  if (left_out_ > 0)
    say(fmt::format("Request logging skipped {} requests because of its rate limit",
                    std::exchange(left_out_, 0)));
}

std::unique_ptr<RequestTrace> RequestLog::begin_if_wanted(const RequestContext& context) {
  const base::MonoTime now = context.reactor.now();
  const std::lock_guard lock(mutex_);
  end_if_due(now);
  if (!is_on_ || (filter_.client && *filter_.client != context.client_id.value_or("")) ||
      (filter_.user && *filter_.user != context.principal))
    return nullptr;
  auto trace = std::make_unique<RequestTrace>();
  trace->awaited_topic_ = filter_.topic;
  trace->begin_ = now;
  return trace;
}

bool RequestLog::admit(base::MonoTime now) {
  const std::lock_guard lock(mutex_);
  end_if_due(now);
  if (!is_on_) return false;
  if (now >= second_ends_) {
    tell_left_out();
    second_ends_ = now + base::seconds(1);
    lines_in_second_ = 0;
  }
  if (++lines_in_second_ <= kLinesPerSecondMax) return true;
  ++left_out_;
  return false;
}

void RequestLog::end(const RequestContext& context, std::int32_t correlation_id, std::size_t request_bytes,
                     const Reply& reply) {
  const RequestTrace& trace = *context.trace;
  const base::MonoTime now = context.reactor.now();
  if (trace.awaited_topic_ || !admit(now)) return;
  const std::size_t reply_bytes = reply.size();
  std::string line = fmt::format("{} v{}{}{} host={} listener={} id={}", kafka::api_name(context.api_key),
                                 context.api_version, field("client", context.client_id.value_or("")),
                                 field("user", context.principal), context.client_host, context.listener_name,
                                 correlation_id);
  for (const std::string& name : trace.names_) line += name;
  if (trace.has_more_names_) line += " ...";
  line += fmt::format(" bytes_in={} bytes_out={} ms={:.3f}", request_bytes, reply_bytes,
                      std::chrono::duration<double, std::milli>(now - trace.begin_).count());
  if (trace.error_) line += fmt::format(" error={}", kafka::error_name(*trace.error_));
  say(reply.must_close ? line + " closed" : line);
}

}  // namespace penstock::handlers
