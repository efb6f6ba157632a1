// What kafka-console-consumer and kafka-console-share-consumer have in common: their client properties, their
// limits and their summary.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/config.h"
#include "cli/framework/options.h"

namespace penstock::cli {

// Returns the properties of --command-config and --command-property, with --group as group.id. They are not
// validated yet. `former_file_option` is the tool's older name for --command-config.
// ERRORS: kInvalidArgument if the three name different groups; those of properties_of().
base::Result<base::Properties> read_console_properties(const Options& options,
                                                       std::string_view former_file_option);

struct ConsoleLimits {
  std::optional<std::int64_t> messages_max;
  std::optional<std::int64_t> timeout_ms;
};

// Reads --max-messages and --timeout-ms. ERRORS: kInvalidArgument.
base::Result<ConsoleLimits> read_console_limits(const Options& options);

// Prints the error, if any, and the number of records. Returns the exit status.
int finish_console_consumer(const base::Result<>& done, std::int64_t count);

}  // namespace penstock::cli
