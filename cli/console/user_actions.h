// Logs what an authenticated user does in the console.
//
// Threads: any.
#pragma once

#include <string_view>

#include "base/log_control.h"

namespace penstock::console {

// No line is dropped for being like others, because the log is the only record of who did it.
inline void log_user_action(std::string_view text) {
  base::write_log_always(base::LogLevel::kInfo, "console", text);
}

}  // namespace penstock::console
