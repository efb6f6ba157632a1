// How a program's log looks, and how much each module says. Those who only write to it need base/log.h alone.
//
// Threads: any, but set_log_format() before others run.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/log.h"

namespace penstock::base {

// As JSON a line is {"time":"2026-01-02T03:04:05.678Z","level":"info","module":"storage","message":"..."}.
enum class LogFormat : std::uint8_t { kText, kJson };
void set_log_format(LogFormat format);

// Without a level the module follows set_log_level() again. The caller bounds the names.
void set_module_log_level(std::string_view module, std::optional<LogLevel> level);
// That of set_log_level() for a module without its own.
LogLevel log_level_of(std::string_view module);

// Whatever the levels are, and however many lines are alike: the caller bounds them.
void write_log_always(LogLevel level, std::string_view module, std::string_view text);

}  // namespace penstock::base
