#include "cli/local/cluster.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <thread>

#include <fmt/format.h>

#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"
#include "cli/home/location.h"
#include "cli/home/programs.h"
#include "cli/local/background.h"
#include "cli/local/default_storage.h"
#include "cli/local/instructions.h"
#include "cli/local/supervisor.h"
#include "cli/local/tls_wait.h"
#include "operator/doctor/rules/words.h"
#include "operator/local/pod_plan.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::chrono::seconds kReadyTimeout{120};
// A cluster that still has no pods after this time waits for something, such as a Secret.
constexpr std::chrono::seconds kObstacleDelay{5};
constexpr std::chrono::seconds kConsoleTimeout{10};
constexpr std::chrono::milliseconds kPollInterval{200};

void say(const std::string& line) {
  print_out("{}\n", line);
  (void)flush_output();
}

int report_failure(const char* command, const base::Error& error) {
  fmt::print(stderr, "penstock {}: {}\n", command, error.what());
  return 1;
}

// Prints the runtime's reports of invalid manifests and crashed pods.
void print_runtime_problems(LogFollower& log) {
  for (const std::string& line : log.read_lines()) {
    for (const std::string_view prefix : {" error manifests: ", " warn pods: "})
      if (const std::size_t at = line.find(prefix); at != std::string::npos)
        say(line.substr(at + prefix.size()));
  }
}

Result<> stop_and_clean(const LocalHome& home, bool deletes_data) {
  const bool was_running = is_cluster_running(home);
  if (!home.is_owned()) {
    // Processes may be left from a home that was deleted while they ran.
    TRY(stop_programs(home));
    if (deletes_data) TRY(home.check_no_foreign_files());
    say(fmt::format("There is no local cluster in {}.", home.path()));
    return {};
  }
  TRY_ASSIGN(const HomeLock lock, stop_supervisor(home));
  TRY(stop_programs(home));
  if (deletes_data) {
    const bool has_objects = remove_unused_default_storage(home);
    say("Deleting the data, which can take minutes with thousands of partitions ...");
    TRY(home.remove_data());
    say(fmt::format("Stopped the cluster and deleted its data from {}.", home.path()));
    if (has_objects)
      say(fmt::format("Kept {}, which holds backups or tiered records.", home.file("objects")));
    for (const std::string& entry : home.entries_in_use())
      say(fmt::format("Kept {}: Penstock has no record of writing what is left there.", home.file(entry)));
  } else {
    say(fmt::format("{} The data is kept in {}.", was_running ? "Stopped." : "The cluster was not running.",
                    home.path()));
  }
  return {};
}

// One run of `penstock up`.
class UpRun {
 public:
  // `background` is null in the foreground.
  UpRun(const UpOptions& options, LocalHome home, std::string program_directory, Background* background)
      : options_(options),
        home_(std::move(home)),
        program_directory_(std::move(program_directory)),
        background_(background) {}

  Result<int> run() {
    TRY_ASSIGN(plan_, choose_start_plan(home_, options_.manifests, options_.is_secure, options_.port));
    const Result<HomeLock> lock = HomeLock::acquire(home_, HomeLock::Role::kSupervisor);
    if (!lock && lock.error().code() != Errc::kConflict) return fail(lock.error());
    const local::ProcessId runtime = find_program(home_, kRuntimeProgram);
    if (runtime) TRY(check_same_manifests(runtime));
    if (const int port = runtime && plan_.port != 0 ? read_listener_ports(plan_).bootstrap : plan_.port;
        port != plan_.port)
      return fail(Errc::kConflict, fmt::format("The cluster is already running on port {}. Run `{}` first.",
                                               port, stop_command()));
    // The home contains Secrets, such as the admin token and the pods' private keys.
    if (::chmod(home_.path().c_str(), 0700) != 0)
      return fail(base::Error::from_errno(errno, "Failed to restrict access to " + home_.path()));
    if (!lock) return runtime ? join_running_cluster() : fail(lock.error());
    TRY(write_default_manifest(home_, plan_));
    ports_ = read_listener_ports(plan_);
    if (!runtime) TRY(check_ports());
    TRY(home_.write("run/supervisor.pid", fmt::format("{}\n", ::getpid())));
    return start_and_supervise(*lock);
  }

 private:
  std::string stop_command() const {
    // The variable may have been set for this command only.
    const std::string variable =
        configured_home().empty() ? "" : "PENSTOCK_HOME=" + diagnosis::shell_word(home_.path()) + " ";
    return variable + (options_.is_quickstart ? "scripts/quickstart --stop" : "penstock down");
  }

  Result<> check_same_manifests(const local::ProcessId& runtime) const {
    const std::vector<std::string> words = arguments_of(runtime);
    std::error_code ignored;
    if (words.empty() || words.back() == plan_.manifests ||
        std::filesystem::equivalent(words.back(), plan_.manifests, ignored))
      return {};
    return fail(
        Errc::kConflict,
        fmt::format("Cannot start the cluster with {}: it is already running with {}. Run `{}` first.",
                    plan_.manifests, words.back(), stop_command()));
  }

  Result<> check_ports() const {
    const auto taken = std::ranges::find_if(ports_.all, is_port_in_use);
    if (taken == ports_.all.end()) return {};
    return fail(Errc::kUnavailable,
                fmt::format("Port {0} is in use by another program or another local cluster. Find it with "
                            "`ss -ltnp 'sport = :{0}'`, stop it, and try again, or choose another with "
                            "`penstock up --port PORT`.",
                            *taken));
  }

  Result<int> join_running_cluster() {
    const std::string notice = fmt::format("The cluster in {} is already running (process {}).", home_.path(),
                                           home_.supervisor().value_or(0));
    if (background_ == nullptr && !options_.is_quickstart)
      return fail(Errc::kConflict, fmt::format("{} Run `{}` to stop it.", notice, stop_command()));
    say(notice);
    ports_ = read_listener_ports(plan_);
    const Result<LocalSnapshot> snapshot = wait_until_ready([this]() -> Result<> {
      if (is_cluster_running(home_)) return {};
      return fail(Errc::kUnavailable, "The cluster has stopped.");
    });
    if (!snapshot) return fail(snapshot.error());
    LogFollower runtime_log(home_.log(kRuntimeProgram));
    TRY(announce(*snapshot));
    if (background_ != nullptr) return 0;
    for (; !is_interrupted() && home_.supervisor(); std::this_thread::sleep_for(kPollInterval))
      print_runtime_problems(runtime_log);
    if (is_interrupted()) TRY(stop_and_clean(home_, false));
    return 0;
  }

  Result<int> start_and_supervise(const HomeLock& lock) {
    say(fmt::format("Starting the cluster in {} ...", home_.path()));
    if (plan_.is_reused) say(fmt::format("Using the manifests of the last start, {}.", plan_.manifests));
    Supervisor supervisor(home_, program_directory_, plan_.manifests, plan_.port);
    is_start_recorded_ = false;
    const Result<LocalSnapshot> snapshot = wait_until_ready([&] { return supervisor.advance_startup(); });
    LogFollower runtime_log(home_.log(kRuntimeProgram));
    Result<> started = snapshot ? Result<>() : fail(snapshot.error());
    if (started) started = supervisor.start_console(console_properties(plan_, *snapshot, ports_.bootstrap));
    if (started) started = announce(*snapshot);
    if (!started && started.error().code() != Errc::kCancelled) {
      report_failure("up", started.error());
      // A slow cluster may be recovering its logs, and a running cluster can be inspected.
      const bool keeps_running = started.error().code() == Errc::kTimedOut;
      if (!keeps_running) TRY(supervisor.stop());
      if (!keeps_running || background_ == nullptr) return 1;
    }
    const bool is_cancelled = is_interrupted();
    if (background_ != nullptr && !is_cancelled)
      background_->detach(started ? 0 : 1, home_.log("supervisor"));
    for (; !is_interrupted() && lock.is_valid(); std::this_thread::sleep_for(kPollInterval)) {
      TRY(supervisor.supervise());
      if (background_ == nullptr) print_runtime_problems(runtime_log);
    }
    say(lock.is_valid() ? "\nStopping ..." : fmt::format("{} was deleted. Stopping ...", home_.path()));
    TRY(supervisor.stop());
    return background_ != nullptr && is_cancelled ? 1 : 0;
  }

  // ERRORS: kCancelled on Ctrl-C; kTimedOut; kUnavailable if the cluster cannot start; those of `check`.
  Result<LocalSnapshot> wait_until_ready(const std::function<Result<>()>& check) {
    const auto deadline = std::chrono::steady_clock::now() + kReadyTimeout;
    std::string summary = "The local Kubernetes API is not responding";
    for (; std::chrono::steady_clock::now() < deadline; std::this_thread::sleep_for(kPollInterval)) {
      if (is_interrupted()) return fail(Errc::kCancelled, "Interrupted.");
      TRY(check());
      Result<LocalSnapshot> snapshot = read_snapshot(home_);
      if (!snapshot) continue;
      const StartupState state = assess_startup(*snapshot, plan_.is_secure);
      TRY(report_problems(state));
      // Manifests that the runtime has rejected must not become the default of the next start.
      if (!std::exchange(is_start_recorded_, true)) TRY(record_start(home_, plan_));
      if (std::exchange(summary, state.summary) != state.summary) say("  " + summary);
      if (std::chrono::steady_clock::now() > deadline - kReadyTimeout + kObstacleDelay)
        report_obstacles(state);
      if (!state.is_ready) continue;
      // The operator may not have been started yet if the runtime was adopted.
      TRY(check());
      return snapshot;
    }
    return fail(Errc::kTimedOut,
                fmt::format("The cluster is not ready after {} seconds: {}. It is still running. Check "
                            "`penstock status` and {}, or run `{}`.",
                            kReadyTimeout.count(), summary, home_.file("logs"), stop_command()));
  }

  void report_obstacles(const StartupState& state) {
    for (const std::string& obstacle : state.obstacles)
      if (reported_.insert(obstacle).second) say("  " + diagnosis::printable(obstacle));
  }

  Result<> report_problems(const StartupState& state) {
    for (const std::string& warning : state.warnings)
      if (reported_.insert(warning).second)
        fmt::print(stderr, "Warning: {}\n", diagnosis::printable(warning));
    for (const StartupState::Pod& pod : state.crashing) {
      const std::string log = local::HostPaths{.home = home_.path()}.log_of(pod.ns, pod.name);
      if (reported_.insert(log).second)
        fmt::print(stderr, "Pod {} crashes at startup. {}\n", pod.name,
                   LogFollower::from_start(log).excerpt());
    }
    if (state.errors.empty()) return {};
    std::string text = fmt::format("Failed to start the cluster with {}:", plan_.manifests);
    for (const std::string& error : state.errors) text += "\n" + diagnosis::printable(error);
    return fail(Errc::kUnavailable, std::move(text));
  }

  Result<> announce(const LocalSnapshot& snapshot) const {
    if (plan_.is_secure || is_anonymous_tls(snapshot, ports_.bootstrap)) {
      TRY((plan_.is_secure ? write_client_files : write_tls_client_files)(home_, snapshot, ports_.bootstrap));
      if (const auto connected = wait_for_tls(home_.file("client/client.properties"), ports_.bootstrap);
          !connected)
        fmt::print(stderr, "Warning: failed to connect with TLS: {}\n", connected.error().what());
    }
    say("\n" + usage_instructions(home_, plan_, snapshot, ports_.bootstrap, program_directory_));
    say(console_notice());
    say(background_ == nullptr
            ? "Press Ctrl-C to stop the cluster. The data is kept."
            : fmt::format("The cluster runs in the background. Run `{}` to stop it.", stop_command()));
    return {};
  }

  std::string console_notice() const {
    const auto deadline = std::chrono::steady_clock::now() + kConsoleTimeout;
    LogFollower log = LogFollower::from_start(home_.log(kConsoleProgram));
    while (!is_interrupted() && std::chrono::steady_clock::now() < deadline) {
      for (const std::string& line : log.read_lines()) {
        if (!line.starts_with("The console is at")) continue;
        if (!plan_.is_secure) return line;
        return fmt::format("{}\nSign in as admin, with the password in {}.", line,
                           home_.file("client/password"));
      }
      std::this_thread::sleep_for(kPollInterval / 10);
    }
    return fmt::format("The console has not reported its address. See {}.", home_.log(kConsoleProgram));
  }

  const UpOptions& options_;
  const LocalHome home_;
  const std::string program_directory_;
  Background* const background_;
  StartPlan plan_;
  ListenerPorts ports_;
  bool is_start_recorded_ = true;   // Only the supervisor records its start.
  std::set<std::string> reported_;  // These warnings and pod logs have been printed.
};

void prepare_process() {
  // If a standard descriptor is closed, the lock file must not take its number.
  int fd = 0;
  while ((fd = ::open("/dev/null", O_RDWR)) >= 0 && fd <= STDERR_FILENO) {
  }
  ::close(fd);
  catch_interrupts();
  ::signal(SIGPIPE, SIG_IGN);
  // Closing the terminal stops the cluster like Ctrl-C, except under nohup.
  if (::signal(SIGHUP, [](int) { ::raise(SIGTERM); }) == SIG_IGN) ::signal(SIGHUP, SIG_IGN);
}

Result<int> run_up_in_mode(const UpOptions& options) {
  TRY_ASSIGN(const std::string program_directory, find_program_directory());
  TRY_ASSIGN(const LocalHome home, select_home());
  TRY(home.create());
  const auto work = [&](Background* background) {
    const Result<int> status = UpRun(options, home, program_directory, background).run();
    return status ? *status : report_failure("up", status.error());
  };
  if (!options.is_detached) return work(nullptr);
  return Background::start([&work](Background& background) { return work(&background); });
}

}  // namespace

int local_cluster_up(const UpOptions& options) {
  prepare_process();
  const Result<int> status = run_up_in_mode(options);
  return status ? *status : report_failure("up", status.error());
}

int local_cluster_down(bool deletes_data) {
  const auto down = [deletes_data]() -> Result<> {
    TRY_ASSIGN(const LocalHome home, select_home());
    // Which data is deleted must not depend on the current directory or on what happens to be running.
    if (deletes_data && configured_home().empty() && running_checkout_home()) {
      return fail(
          Errc::kConflict,
          fmt::format("A cluster is running in {0}, which is not the default directory. To delete it, "
                      "run `PENSTOCK_HOME={0} penstock down --clean`.",
                      diagnosis::shell_word(home.path())));
    }
    return stop_and_clean(home, deletes_data);
  };
  const Result<> done = down();
  return done ? 0 : report_failure("down", done.error());
}

}  // namespace penstock::cli
