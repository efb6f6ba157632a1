#include "base/log.h"

#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "base/json_string.h"
#include "base/log_control.h"
#include "base/log_limit.h"
#include "base/metrics.h"

namespace penstock::base {

namespace {

spdlog::level::level_enum spdlog_level(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarn:
      return spdlog::level::warn;
    case LogLevel::kError:
      return spdlog::level::err;
  }
  return spdlog::level::info;
}

Counter left_out("penstock_log_lines_left_out_total", "Repetitive log lines suppressed by rate limiting.");
std::atomic<bool> is_unlimited = false;
std::atomic<bool> is_json = false;
constexpr const char* kTextPattern = "%Y-%m-%dT%H:%M:%S.%eZ %^%-5l%$ %v";
constexpr const char* kJsonPattern = R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l",%v})";

// The lowest of all levels: what is below it is not even formatted.
std::atomic<LogLevel> lowest_level = LogLevel::kInfo;

struct Levels {
  std::mutex mutex;
  LogLevel common = LogLevel::kInfo;
  std::map<std::string, LogLevel, std::less<>> of_modules;

  void find_lowest() const {
    LogLevel lowest = common;
    for (const auto& [module, level] : of_modules) lowest = std::min(lowest, level);
    lowest_level = lowest;
  }
};

Levels& levels() {
  static Levels instance;
  return instance;
}

spdlog::logger& sink() {
  static const auto instance = [] {
    auto made =
        std::make_shared<spdlog::logger>("penstock", std::make_shared<spdlog::sinks::stderr_sink_mt>());
    made->set_pattern(kTextPattern, spdlog::pattern_time_type::utc);
    made->set_level(spdlog::level::debug);
    made->flush_on(spdlog::level::debug);
    return made;
  }();
  return *instance;
}

// Much of what is logged has names in it that clients chose. None of them shall begin a line of its own, or
// steer the terminal of who reads it.
std::string in_one_line(std::string_view text) {
  std::string line;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<std::uint8_t>(text[i]);
    const auto next = i + 1 < text.size() ? static_cast<std::uint8_t>(text[i + 1]) : 0;
    if (byte < 0x20 || byte == 0x7f) {
      line += fmt::format("%{:02X}", byte);
    } else if (byte == 0xc2 && next >= 0x80 && next < 0xa0) {  // U+0080 to U+009F are controls too.
      line += fmt::format("%C2%{:02X}", next);
      ++i;
    } else {
      line += text[i];
    }
  }
  return line;
}

// Whether the line may be written; before it, what was left out is told.
bool admit(LogLevel level, std::string_view module, std::string_view text) {
  if (level == LogLevel::kDebug || is_unlimited) return true;
  static std::mutex mutex;
  static std::array<LogLimit, 4> limits;  // No flood of information hides an error.
  LogLimit& limit = limits[static_cast<std::size_t>(level)];
  const MonoTime now = SystemClock().now();
  const std::lock_guard lock(mutex);
  if (!limit.admit(module, text, now)) {
    left_out.add();
    return false;
  }
  for (const auto& [of, beginning, lines] : limit.take_left_out(module, text, now)) {
    write_log_always(level, of,
                     fmt::format("Suppressed {} similar log lines that begin with: {}", lines, beginning));
  }
  return true;
}

}  // namespace

void set_log_unlimited() { is_unlimited = true; }

void set_log_format(LogFormat format) {
  is_json = format == LogFormat::kJson;
  sink().set_pattern(is_json ? kJsonPattern : kTextPattern, spdlog::pattern_time_type::utc);
}

void set_log_level(LogLevel level) {
  const std::lock_guard lock(levels().mutex);
  levels().common = level;
  levels().find_lowest();
}

void set_module_log_level(std::string_view module, std::optional<LogLevel> level) {
  const std::lock_guard lock(levels().mutex);
  if (level) {
    levels().of_modules[std::string(module)] = *level;
  } else {
    levels().of_modules.erase(std::string(module));
  }
  levels().find_lowest();
}

LogLevel log_level_of(std::string_view module) {
  const std::lock_guard lock(levels().mutex);
  const auto own = levels().of_modules.find(module);
  return own == levels().of_modules.end() ? levels().common : own->second;
}

Result<LogLevel> parse_log_level(std::string_view text) {
  if (text == "debug") return LogLevel::kDebug;
  if (text == "info") return LogLevel::kInfo;
  if (text == "warn") return LogLevel::kWarn;
  if (text == "error") return LogLevel::kError;
  return fail(Errc::kInvalidArgument,
              fmt::format("log level '{}': expected debug, info, warn or error", text));
}

bool is_logged(LogLevel level) { return level >= lowest_level.load(std::memory_order_relaxed); }

void write_log(LogLevel level, std::string_view module, std::string_view text) {
  if (level >= log_level_of(module) && admit(level, module, text)) write_log_always(level, module, text);
}

void write_log_always(LogLevel level, std::string_view module, std::string_view text) {
  if (!is_json) return sink().log(spdlog_level(level), "{}: {}", module, in_one_line(text));
  sink().log(spdlog_level(level), R"("module":{},"message":{})", json_string(module), json_string(text));
}

}  // namespace penstock::base
