// penstock-broker: the program around server::Broker.

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "base/standard_error.h"
#include "broker/raft/initial_voters.h"
#include "broker/server/broker.h"
#include "broker/server/check_command.h"
#include "broker/server/config/config_location.h"
#include "broker/server/config/options.h"
#include "broker/server/config_table.h"
#include "broker/server/container/data_directory.h"
#include "broker/server/container/sole_broker_claim.h"
#include "broker/server/env/version.h"
#include "broker/server/file_permissions.h"
#include "broker/server/format/format.h"
#include "broker/server/restored_copy.h"
#include "broker/storage/log_directory.h"

// jemalloc reads it as it starts. What one burst of requests took goes back to the kernel within a second or
// so, also when nothing comes after it (its thread for that); until then the next one takes it without a page
// fault.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf =
    "narenas:4,dirty_decay_ms:1000,muzzy_decay_ms:0,background_thread:true,max_background_threads:1";
}

namespace {

using penstock::base::Error;
using penstock::base::Result;
using penstock::server::Options;
using penstock::server::env::SoleBrokerClaim;

constexpr penstock::base::Logger log("server");

int refuse(const Error& error, const char* hint) {
  std::fprintf(stderr, "penstock-broker: %s\n", error.what().c_str());
  if (hint != nullptr) std::fprintf(stderr, "%s\n", hint);
  return 1;
}

// Blocked here, before any thread is made, so that only the main thread takes them.
sigset_t block_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // A file over the process's limit is a failed write.
  return signals;
}

// A signal that came within the time, or 0.
int take_signal(const sigset_t& signals, time_t seconds) {
  const timespec patience{.tv_sec = seconds, .tv_nsec = 0};
  return std::max(sigtimedwait(&signals, nullptr, &patience), 0);
}

// Returns the signal, or 0 when the broker has failed. `claim` may be null.
int wait_for_end(const sigset_t& signals, penstock::server::Broker& broker, SoleBrokerClaim* claim) {
  for (;;) {
    if (const int signal = take_signal(signals, 1); signal != 0) return signal;
    if (broker.has_failed()) return 0;
    broker.follow_memory_limit();
    if (const auto renewed = claim == nullptr ? Result<>() : claim->renew(); !renewed) {
      log.error("{}", renewed.error().what());
      return 0;
    }
  }
}

int refuse_start(const Error& error, int signal) {
  if (signal == 0 || error.code() != penstock::base::Errc::kShuttingDown) return refuse(error, nullptr);
  log.info("Received a shutdown signal during startup; exiting");
  return 0;
}

int run(penstock::server::Broker& broker, const sigset_t& signals, const Options& options,
        SoleBrokerClaim* claim = nullptr) {
  int signal = 0;
  const auto is_stop_wanted = [&] { return (signal = take_signal(signals, 0)) != 0; };
  if (auto started = broker.start(is_stop_wanted); !started) return refuse_start(started.error(), signal);
  if (signal == 0 && (options.from_environment || options.has_kafka_syntax))
    broker.log_kafka_ready_lines(claim != nullptr);
  if (signal == 0) signal = wait_for_end(signals, broker, claim);
  log.info("{}",
           signal == 0 ? "Shutting down after a fatal error" : "Received a shutdown signal; shutting down");
  const auto stopped = broker.stop();
  if (!stopped) return refuse(stopped.error(), nullptr);
  return signal == 0 ? 1 : 0;
}

// Arguments and variables do not tell a first start from a lost volume. This runs at every start, because the
// process may have been killed just after formatting.
Result<> guard_initial_voters(const std::vector<std::string>& directories) {
  penstock::base::PosixDisk disk;
  for (const std::string& directory : directories) {
    const std::string path = directory + "/" + std::string(penstock::storage::kMetadataPartitionDirectory);
    TRY(penstock::raft::guard_initial_voter(disk, path));
  }
  return {};
}

int serve(const Options& options) {
  auto properties = penstock::server::load_properties(options);
  const auto refuse_config = [&](const penstock::base::Error& error) {
    std::vector<std::string> overridden;
    for (const auto& [key, value] : options.overrides) overridden.push_back(key);
    return refuse(penstock::server::with_config_location(error, options.config_path, overridden), nullptr);
  };
  if (!properties) return refuse_config(properties.error());
  penstock::base::PosixDisk disk;
  const char* pod_namespace = std::getenv("POD_NAMESPACE");
  auto redirects = penstock::server::separate_from_original(disk, options, *properties,
                                                            pod_namespace == nullptr ? "" : pod_namespace);
  if (!redirects) return refuse(redirects.error(), nullptr);
  if (options.format_if_empty) {
    namespace env = penstock::server::env;
    // An invalid config must not leave a formatted directory behind.
    if (auto valid = penstock::server::Broker::create(*properties); !valid)
      return refuse_config(valid.error());
    if (auto visible = env::check_no_hidden_volume(env::this_host(), *properties); !visible)
      return refuse(visible.error(), nullptr);
    if (auto formatted = penstock::server::format_if_empty(*properties, options.format_arguments);
        !formatted) {
      return refuse_config(formatted.error());
    }
  }
  const sigset_t signals = block_signals();
  auto broker = penstock::server::Broker::create(std::move(*properties), std::move(*redirects));
  if (!broker) return refuse_config(broker.error());
  // The file of --first-start records which voters have started.
  if (options.format_if_empty && std::ranges::count(options.format_arguments, "--first-start") == 0) {
    if (auto guarded = guard_initial_voters({(*broker)->metadata_directory()}); !guarded)
      return refuse(guarded.error(), nullptr);
  }
  return run(**broker, signals, options);
}

int serve_from_environment(const Options& options) {
  namespace server = penstock::server;
  const auto translation = server::load_environment(options, server::env::this_host());
  if (!translation) return refuse(translation.error(), nullptr);
  if (options.wants_config) {
    std::fputs(server::env::properties_file_text(translation->properties).c_str(), stdout);
    return std::fflush(stdout) == 0 ? 0
                                    : refuse(Error::from_errno(errno, "Failed to print the config"), nullptr);
  }
  ::setenv("KAFKA_OPTS", translation->kafka_opts.c_str(), 1);
  const sigset_t signals = block_signals();
  // This checks the config first, because formatting stores parts of it for good. It also sets up the log.
  auto broker = server::Broker::create(translation->properties);
  for (const std::string& warning : translation->warnings) log.warn("{}", warning);
  if (!broker) return refuse(broker.error(), nullptr);
  log.info("{}", translation->summary);
  for (const std::string& directory : translation->directories) {
    if (auto writable = server::env::check_writable(directory); !writable)
      return refuse(writable.error(), nullptr);
  }
  std::optional<SoleBrokerClaim> claim;
  if (translation->zookeeper) {
    int signal = 0;
    const auto acquired = claim.emplace(*translation->zookeeper).acquire([&] {
      return (signal = take_signal(signals, 0)) != 0;
    });
    if (!acquired) return refuse_start(acquired.error(), signal);
  }
  if (!translation->format_arguments.empty()) {
    const auto formatted = server::format_if_empty(translation->properties, translation->format_arguments);
    if (!formatted) return refuse(formatted.error(), nullptr);
  }
  if (auto guarded = guard_initial_voters(translation->directories); !guarded)
    return refuse(guarded.error(), nullptr);
  (*broker)->set_initial_topics(translation->topics);
  return run(**broker, signals, options, claim ? &*claim : nullptr);
}

}  // namespace

int main(int argc, char** argv) {
  penstock::server::deny_others_new_files();
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (!arguments.empty() && arguments.front() == "format") {
    penstock::base::ignore_failures_of_stderr();
    return penstock::server::run_format({arguments.begin() + 1, arguments.end()});
  }
  if (!arguments.empty() && arguments.front() == "check")
    return penstock::server::run_check({arguments.begin() + 1, arguments.end()});
  if (arguments == std::vector<std::string>{"configs"}) {
    std::fputs(penstock::server::config_table().c_str(), stdout);
    return 0;
  }
  if (arguments == std::vector<std::string>{"metrics"}) {
    std::fputs(penstock::base::metrics_table().c_str(), stdout);
    return 0;
  }
  const auto options = penstock::server::parse_options(arguments);
  if (!options) return refuse(options.error(), "Try: penstock-broker --help");
  if (options->wants_help) {
    std::fputs(penstock::server::usage().c_str(), stdout);
    return 0;
  }
  if (options->wants_version) {
    std::puts(penstock::server::kVersionText);
    return 0;
  }
  return options->from_environment ? serve_from_environment(*options) : serve(*options);
}
