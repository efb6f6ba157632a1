// A line in the log for each request of one client, user or topic, for a while. It says who asked what about
// which topics and groups, and never what was in a record or a config.
//
// Bounds: kTimeMax, then it ends by itself; kLinesPerSecondMax, and how many were left out is told.
// Threads: any. While it is off a request costs one relaxed load.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "broker/handlers/handler.h"
#include "broker/security/acl.h"
#include "kafka/error_codes.h"

namespace penstock::handlers {

// What one request is about, as its handler finds out. Whatever the authorizer is asked about is noted.
class RequestTrace {
 public:
  static constexpr std::size_t kNamesMax = 8;

  void note(security::ResourceKind kind, std::string_view name);
  // Of one of its partitions; the first counts.
  void note_error(kafka::ErrorCode error) { error_ = error_.value_or(error); }

 private:
  friend class RequestLog;
  std::optional<std::string> awaited_topic_;  // Until it is noted.
  base::MonoTime begin_{};
  std::vector<std::string> names_;  // topic="orders"
  bool has_more_names_ = false;
  std::optional<kafka::ErrorCode> error_;
};

class RequestLog {
 public:
  static constexpr base::Duration kTimeMax = std::chrono::hours(1);
  static constexpr int kLinesPerSecondMax = 200;

  // A request is logged when all that is given fits.
  struct Filter {
    std::optional<std::string> client{};
    std::optional<std::string> user{};  // "User:alice"
    std::optional<std::string> topic{};
    base::MonoTime until{};
  };
  // In place of the one before. REQUIRES: it ends within kTimeMax.
  void start(Filter filter, base::MonoTime now);
  void stop();
  std::optional<Filter> filter(base::MonoTime now);

  // Null when the request is of no interest.
  std::unique_ptr<RequestTrace> begin(const RequestContext& context) {
    return is_on_.load(std::memory_order_relaxed) ? begin_if_wanted(context) : nullptr;
  }
  // REQUIRES: context.trace is what begin() gave.
  void end(const RequestContext& context, std::int32_t correlation_id, std::size_t request_bytes,
           const Reply& reply);

 private:
  std::unique_ptr<RequestTrace> begin_if_wanted(const RequestContext& context);
  bool admit(base::MonoTime now);
  // Under the mutex.
  void end_if_due(base::MonoTime now);
  void tell_left_out();

  std::atomic<bool> is_on_ = false;
  std::mutex mutex_;
  Filter filter_;
  base::MonoTime second_ends_{};
  int lines_in_second_ = 0;
  std::int64_t left_out_ = 0;
};

}  // namespace penstock::handlers
