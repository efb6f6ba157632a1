// Asks the user before a command deletes data.
#pragma once

#include <string_view>

#include "base/error.h"

namespace penstock::cli {

// Asks on standard error whether to delete `what`, and fails unless standard input confirms it.
base::Result<> confirm_permanent_deletion(std::string_view what);

}  // namespace penstock::cli
