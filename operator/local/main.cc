// penstock-local: a very small Kubernetes for one machine, in which the operator and its brokers run.
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include <charconv>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/core.h>
#include <boost/asio/signal_set.hpp>

#include "base/aio/gate.h"
#include "base/argument_reader.h"
#include "base/log.h"
#include "base/standard_error.h"
#include "base/version.h"
#include "operator/local/runtime.h"

namespace {

using namespace penstock;

constexpr base::Logger main_log("local");

constexpr const char* kHelp =
    "penstock-local: a minimal Kubernetes API for one machine. Pods run as processes on 127.0.0.2 and up.\n"
    "\n"
    "  penstock-local [--home DIR] [--port N] [--manifests PATH] [--leave-pods] [--log-level LEVEL]\n"
    "                 [--default-storage] [--network N]\n"
    "\n"
    "  --home DIR         Directory for state, volumes and logs (default $PENSTOCK_HOME, or .penstock).\n"
    "  --port N           API port on 127.0.0.1 (default: the port of the last run, or any free port).\n"
    "  --network N        In a new home, give pods addresses from 127.N/256.N%256.2 up (default 0).\n"
    "  --manifests PATH   File or directory of manifests to apply, and to reapply when they change.\n"
    "  --default-storage  Give the manifests' KafkaClusters DIR/objects as their default object storage.\n"
    "  --leave-pods       Leave pods running on SIGTERM or SIGINT, for the next penstock-local to adopt.\n"
    "  --log-level LEVEL  Log level: debug, info, warn or error (default info).\n"
    "  --version          Print the version and exit.\n"
    "\n"
    "To connect, run: kubectl --kubeconfig DIR/kubeconfig get kafkaclusters,kafkatopics\n";

struct Options {
  local::RuntimeOptions runtime;
  bool leaves_pods = false;
  bool shows_help = false;
  bool shows_version = false;
};

base::Result<Options> parse(const std::vector<std::string>& arguments) {
  Options options;
  const char* home = ::getenv("PENSTOCK_HOME");
  options.runtime.home = home != nullptr && *home != '\0' ? home : ".penstock";
  for (base::ArgumentReader reader(arguments); !options.shows_help && reader.next();) {
    const std::string_view name = reader.name();
    if (reader.argument() == "--help" || name == "-h") {
      options.shows_help = true;
    } else if (reader.argument() == "--version" || options.shows_version) {
      options.shows_version = true;  // Only --help still counts after --version.
    } else if (reader.argument() == "--leave-pods") {
      options.leaves_pods = true;
    } else if (reader.argument() == "--default-storage") {
      options.runtime.adds_default_storage = true;
    } else if (name == "--home") {
      TRY_ASSIGN(options.runtime.home, reader.take_value());
    } else if (name == "--port" || name == "--network") {
      std::uint16_t& number = name == "--port" ? options.runtime.port : options.runtime.network;
      TRY_ASSIGN(const std::string value, reader.take_value());
      const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
      if (error != std::errc() || end != value.data() + value.size())
        return base::fail(base::Errc::kInvalidArgument,
                          fmt::format("{}: must be a number from 0 to 65535", name));
    } else if (name == "--manifests") {
      TRY_ASSIGN(options.runtime.manifests, reader.take_value());
    } else if (name == "--log-level") {
      TRY_ASSIGN(const std::string value, reader.take_value());
      TRY_ASSIGN(const base::LogLevel level, base::parse_log_level(value));
      base::set_log_level(level);
    } else {
      return base::fail(base::Errc::kInvalidArgument, fmt::format("unknown option {}; see --help", name));
    }
  }
  std::error_code failed;
  options.runtime.home = std::filesystem::absolute(options.runtime.home).lexically_normal().string();
  const auto self = std::filesystem::read_symlink("/proc/self/exe", failed);
  options.runtime.bin_directory = self.parent_path().string();
  return options;
}

aio::Task<> shut_down(local::Runtime& runtime, aio::AsioReactor& reactor, bool leaves_pods) {
  co_await runtime.stop(leaves_pods);
  reactor.stop();
}

}  // namespace

int main(int argc, char** argv) {
  base::ignore_failures_of_stderr();
  const auto options = parse(std::vector<std::string>(argv + 1, argv + argc));
  if (!options) {
    fmt::print(stderr, "penstock-local: {}\n", options.error().what());
    return 2;
  }
  if (options->shows_help) {
    fmt::print("{}", kHelp);
    return 0;
  }
  if (options->shows_version) {
    fmt::print("penstock-local {}\n", PENSTOCK_PROJECT_VERSION);
    return 0;
  }
  ::signal(SIGPIPE, SIG_IGN);
  const base::SystemClock clock;
  base::SystemRandom random;
  base::PosixDisk disk;
  aio::BlockingPool pool(2);
  aio::AsioReactor reactor(clock, pool);
  local::Runtime runtime(reactor, clock, random, disk, options->runtime);
  int exit_code = 0;
  boost::asio::signal_set signals(reactor.context(), SIGTERM, SIGINT);
  signals.async_wait([&](const boost::system::error_code& code, int signal) {
    if (code) return;
    main_log.info("Received signal \"{}\"; shutting down{}", ::strsignal(signal),
                  options->leaves_pods ? " and leaving the pods running" : " and stopping the pods");
    aio::start_detached(shut_down(runtime, reactor, options->leaves_pods));
  });
  reactor.post([&] {
    const auto started = runtime.start();
    if (started) return;
    fmt::print(stderr, "penstock-local: {}\n", started.error().what());
    exit_code = 1;
    aio::start_detached(shut_down(runtime, reactor, true));
  });
  reactor.run();
  return exit_code;
}
