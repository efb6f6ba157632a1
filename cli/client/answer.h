// What all verbs share: how they reach a cluster, -o, --watch, and how they fail.
//
// A verb says what it found or did as an Answer, and writes nothing itself.
// Threads: run_answer() blocks the calling thread, which becomes the reactor's.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "cli/client/admin_command.h"
#include "cli/client/format.h"
#include "cli/framework/command.h"
#include "kafka/client/gap.h"

namespace penstock::cli {

inline constexpr OptionSpec kOutputOption = {"output", "table|json|yaml", "Output format (default table).",
                                             'o'};
inline constexpr OptionSpec kWatchOption = {
    "watch", "", "Print the output again whenever it changes, until you press Ctrl-C.", 'w'};
inline constexpr OptionSpec kIntervalOption = {"interval", "SECONDS",
                                               "Seconds between refreshes for --watch (default 2)."};
inline constexpr OptionSpec kTimeoutOption = {"timeout", "SECONDS",
                                              "Timeout of each admin operation (default 15)."};

// The last options of a verb that changes something, and of one that shows something.
#define PENSTOCK_CHANGE_OPTIONS kOutputOption, kBootstrapServerOption, kCommandConfigOption, kTimeoutOption
#define PENSTOCK_SHOW_OPTIONS kWatchOption, kIntervalOption, PENSTOCK_CHANGE_OPTIONS

struct Answer {
  std::string text;                     // For people.
  nlohmann::json json;                  // An object; "gaps" is added to it.
  std::string hint{};                   // The next step: behind the text, on standard error.
  view::Gaps gaps{};                    // Behind the text, on standard error.
  std::vector<base::Error> failures{};  // Of some of several things; the exit status is then 1.
};

struct Asked {
  kafka::AdminClient& admin;
  aio::Reactor& reactor;
  const Options& options;
  Format format;            // What is not written need not be made.
  base::Duration patience;  // For views.
};

using Answering = std::function<aio::Task<base::Result<Answer>>(Asked asked)>;
// `doing` is what the progress says: "reading topics". Returns the exit status.
// `is_live` has the effect of --watch.
// ERRORS: of the options; what the cluster says is written to standard error.
base::Result<int> run_answer(const Options& options, std::string_view doing, const Answering& answering,
                             bool is_live = false);

// Records the options by which the running command has selected its cluster. Call it before any thread
// starts.
void remember_cluster_options(const Options& options);
// Returns a command for advice, such as "'penstock topics list --bootstrap-server a:9092'". It has the
// recorded options, because it would otherwise act on the default cluster.
std::string command_line(std::string_view words);
// Appends the name of a topic or a group, so that it is taken neither for an option nor for shell syntax.
std::string command_line(std::string_view words, std::string_view name);
// Returns the same for `penstock status`, which takes only the options that select a Kubernetes cluster.
std::string status_command_line();

}  // namespace penstock::cli
