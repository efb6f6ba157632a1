#include "cli/kube/forwarder.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "cli/kube/kubectl.h"
#include "operator/resources/desired/desired.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr auto kForwardTick = base::milliseconds(50);
constexpr auto kForwardStartMax = base::seconds(15);
constexpr auto kForwardPause = base::seconds(1);  // After one has ended.
constexpr auto kForwardRefresh = base::seconds(2);

// A port of 127.0.0.1 that is bound and does not listen: kubectl can take it, and the kernel gives it to
// nobody who asks for a free one.
class HeldPort {
 public:
  explicit HeldPort(int port) : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const int yes = 1;
    ::setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* raw = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    if (::bind(socket_, raw, size) == 0 && ::getsockname(socket_, raw, &size) == 0)
      port_ = ntohs(address.sin_port);
  }
  HeldPort(const HeldPort&) = delete;
  HeldPort& operator=(const HeldPort&) = delete;
  ~HeldPort() { ::close(socket_); }

  int port() const { return port_; }  // 0: somebody listens there.

 private:
  const int socket_;
  int port_ = 0;
};

}  // namespace

struct Forwarder::Forward {
  explicit Forward(int port) : held(port) {}

  HeldPort held;
  BrokerPod pod;
  std::optional<ChildProcess> process;
  base::MonoTime due{};
};

Forwarder::Forwarder(InKube kube, std::string kubeconfig, std::string cluster, Ports ports)
    : kube_(std::move(kube)),
      kubeconfig_(std::move(kubeconfig)),
      cluster_(std::move(cluster)),
      ports_(ports) {}

Forwarder::~Forwarder() = default;

Task<Result<>> Forwarder::refresh() {
  const kube::Selection own{kube_.ns, fmt::format("{}={}", resources::kClusterLabel, cluster_)};
  CO_TRY_ASSIGN(const kube::Json pods, co_await kube_.client.list(kube::kPodKind, own));
  CO_TRY_ASSIGN(const auto wanted, forwards_of(pods));
  for (const auto& [told, forward] : forwards_) {
    const auto found = wanted.find(told);
    const BrokerPod pod = found == wanted.end() ? BrokerPod{forward->pod.name, ""} : found->second;
    // kubectl finds that its pod is gone only at the cost of the next connection.
    if (std::exchange(forward->pod, pod) != pod) forward->process.reset();
  }
  for (const auto& [told, pod] : wanted) {
    if (forwards_.contains(told)) continue;
    auto forward = std::make_unique<Forward>(ports_ == Ports::kAsTold ? told : 0);
    if (forward->held.port() == 0) {
      co_return fail(Errc::kAlreadyExists, fmt::format("cannot forward to pod {}: local port {} is in use, "
                                                       "possibly by a local cluster or another port-forward",
                                                       pod.name, told));
    }
    forward->pod = pod;
    forwards_[told] = std::move(forward);
  }
  co_return Result<>{};
}

Result<ChildProcess> Forwarder::start_kubectl(const Forward& forward) const {
  TRY_ASSIGN(auto command, kubectl_command(kube_.client.credentials(), kubeconfig_));
  command.insert(command.end(), {"--namespace=" + kube_.ns, "port-forward", "pod/" + forward.pod.name,
                                 fmt::format("{}:{}", forward.held.port(), resources::kClientPort)});
  return ChildProcess::start(command);
}

std::vector<std::string> Forwarder::tend() {
  std::vector<std::string> words;
  for (const auto& [told, forward] : forwards_) {
    std::optional<ChildProcess>& process = forward->process;
    if (process ? process->is_running() : forward->pod.life.empty() || kube_.reactor.now() < forward->due)
      continue;
    forward->due = kube_.reactor.now() + kForwardPause;
    if (process) {
      words.push_back(process->exit_status() == ChildProcess::kNotThere
                          ? "kubectl is required for port forwarding but was not found in PATH"
                          : fmt::format("kubectl port-forward to pod {} exited: {}", forward->pod.name,
                                        process->last_words()));
      process.reset();
      continue;
    }
    auto started = start_kubectl(*forward);
    if (started) process = std::move(*started);
    if (!started) words.push_back(started.error().what());
  }
  return words;
}

Task<Result<>> Forwarder::start() {
  CO_TRY(co_await refresh());
  std::string why = "no broker pod is running";
  for (const base::MonoTime end = kube_.reactor.now() + kForwardStartMax;;) {
    for (std::string& words : tend()) why = std::move(words);
    int listening = 0, starting = 0;
    for (const auto& [told, forward] : forwards_) {
      if (forward->process) ++(HeldPort(forward->held.port()).port() == 0 ? listening : starting);
    }
    if (starting == 0 || kube_.reactor.now() >= end) {
      if (listening > 0) co_return Result<>{};
      for (const auto& [told, forward] : forwards_) {
        if (!forward->process) continue;
        const std::string words = forward->process->last_words();
        why =
            "timed out waiting for kubectl port-forward to open a port" + (words.empty() ? "" : ": " + words);
      }
      co_return fail(Errc::kUnavailable, why);
    }
    CO_TRY(co_await aio::sleep_for(kube_.reactor, kForwardTick));
  }
}

Task<> Forwarder::keep_up(std::function<bool()> goes_on, std::function<void(const std::string&)> tell) {
  for (base::MonoTime refreshed = kube_.reactor.now(); goes_on();) {
    if (kube_.reactor.now() - refreshed >= kForwardRefresh) {
      // Without an answer it goes on with the brokers that it knows.
      if (const auto done = co_await refresh(); !done) tell(done.error().what());
      refreshed = kube_.reactor.now();
    }
    for (const std::string& words : tend()) tell(words);
    (void)co_await aio::sleep_for(kube_.reactor, kForwardTick);
  }
}

std::map<int, Forwarder::Open> Forwarder::ports() const {
  std::map<int, Open> all;
  for (const auto& [told, forward] : forwards_) all[told] = {forward->pod.name, forward->held.port()};
  return all;
}

}  // namespace penstock::cli
