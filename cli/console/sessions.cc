#include "cli/console/sessions.h"

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "cli/client/client_config.h"
#include "cli/client/detour.h"
#include "kafka/client/asking.h"
#include "kafka/client/cluster.h"
#include "kafka/messages/describe_cluster_request.h"
#include "kafka/messages/describe_cluster_response.h"

namespace penstock::console {

using aio::Task;
using base::Errc;
using base::fail;

Session::Session(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random,
                 const cli::AdminOptions& options)
    : user(options.security.login ? options.security.login->user : ""),
      began(reactor.now()),
      used(began),
      login(options.security.login),
      authenticated(began),
      next_attempt(began),
      transport(reactor, sockets, random,
                [security = options.security](const std::string&) { return security; }),
      admin(reactor, transport, random, options),
      bootstrap_(options.bootstrap),
      sockets_(sockets) {}

std::string Session::address() const { return cli::detour_address().value_or(cli::join(bootstrap_)); }

Task<diagnosis::Report> Session::examine(aio::Reactor& reactor, bool is_managed,
                                         bool is_balanced_continuously, std::string login_options) {
  if (reactor.now() < examines_at_) co_return report_;
  const base::MonoTime began_at = reactor.now();
  examines_at_ = base::MonoTime::max();
  if (!examiner_)
    examiner_.emplace(reactor, transport, sockets_, examination::Options{.viewpoint = "the console"});
  report_ = co_await examiner_->examine({.bootstrap = bootstrap_,
                                         .address = address(),
                                         .connection = std::move(login_options),
                                         .is_managed = is_managed,
                                         .is_balanced_continuously = is_balanced_continuously});
  // A large cluster is left alone for longer.
  const base::Duration took = reactor.now() - began_at;
  examines_at_ = reactor.now() + std::clamp<base::Duration>(10 * took, base::seconds(5), base::seconds(30));
  co_return report_;
}

void Session::forget_old_look(base::MonoTime now) {
  constexpr auto kLookKept = std::chrono::minutes(2);
  if (!examiner_ || now - kLookKept < examines_at_) return;
  examiner_.reset();
  report_ = {};
}

Task<bool> Session::may_describe(base::MonoTime now) {
  if (may_describe_ && now < asks_again_at_) co_return *may_describe_;
  asks_again_at_ = now + base::seconds(10);
  kafka::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const auto told = co_await view::ask(admin, view::kAnyBroker, request, view::kPatience);
  if (told) may_describe_ = view::is_allowed(told->cluster_authorized_operations, view::Operation::kDescribe);
  // Else who has lost their password would see the plots for hours, and be refused by brokers each second.
  if (!told && told.error().code() == Errc::kPermissionDenied && has_own_login) is_refused = true;
  // Where nobody logs in and no broker has ever answered, nothing is known that could be kept from anybody.
  co_return may_describe_.value_or(user.empty());
}

Sessions::Sessions(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random,
                   cli::AdminOptions options, bool has_logins)
    : reactor_(reactor), sockets_(sockets), random_(random), options_(std::move(options)) {
  if (!has_logins) of_everybody_ = std::make_shared<Session>(reactor_, sockets_, random_, options_);
}

Task<base::Result<std::string>> Sessions::log_in(std::string user, base::Secret password,
                                                 std::optional<base::MonoTime> bearer_ends) {
  if (of_everybody_) co_return fail(Errc::kInvalidArgument, "Login is not enabled on this console.");
  if (logins_ >= kLoginsAtOnceMax)
    co_return fail(Errc::kLimitExceeded, "Too many logins are in progress. Try again.");
  const std::string mechanism = bearer_ends ? "OAUTHBEARER" : options_.security.login->mechanism;
  ++logins_;
  auto session = co_await open({mechanism, user, password});
  if (!session && session.error().code() == Errc::kPermissionDenied && mechanism.starts_with("SCRAM")) {
    auto second =
        co_await open({mechanism.ends_with("512") ? "SCRAM-SHA-256" : "SCRAM-SHA-512", user, password});
    if (second) session = std::move(second);
  }
  --logins_;
  if (!session) co_return fail(session.error());
  (*session)->has_own_login = true;
  (*session)->bearer_ends = bearer_ends;
  make_room(user);
  if (by_token_.size() >= kSessionsMax) {
    co_await end(*session);
    co_return fail(Errc::kLimitExceeded, "The console has reached its session limit. Try again later.");
  }
  const std::string token =
      fmt::format("{:016x}{:016x}{:016x}", random_.next(), random_.next(), random_.next());
  by_token_[token] = *session;
  co_return token;
}

Task<base::Result<std::shared_ptr<Session>>> Sessions::open(kafka::SaslLogin login) {
  cli::AdminOptions options = options_;
  options.security.login = std::move(login);
  const auto session = std::make_shared<Session>(reactor_, sockets_, random_, options);
  const auto answer = co_await view::describe_topics(session->admin, {std::vector<std::string>()});
  if (answer) co_return session;
  co_await end(session);
  co_return fail(answer.error());
}

Task<bool> Sessions::reauthenticate(std::shared_ptr<Session> session) {
  if (!session->has_own_login) co_return true;
  const base::MonoTime now = reactor_.now();
  if (now - session->authenticated >= kReauthenticationInterval && now >= session->next_attempt) {
    cli::AdminOptions options = options_;
    options.security.login = session->login;
    const auto probe = std::make_shared<Session>(reactor_, sockets_, random_, options);
    const auto told =
        co_await view::ask(probe->admin, view::kAnyBroker, kafka::DescribeClusterRequest{}, view::kPatience);
    co_await end(probe);
    if (told) session->authenticated = now;
    if (!told) session->next_attempt = reactor_.now() + kReauthenticationInterval;
    if (!told && told.error().code() == Errc::kPermissionDenied) session->is_refused = true;
  }
  co_return !session->is_refused && reactor_.now() - session->authenticated < kAuthenticationAgeMax;
}

void Sessions::make_room(const std::string& user) {
  end_old();
  std::multimap<base::MonoTime, std::string> own;
  for (const auto& [token, session] : by_token_) {
    if (session->user == user) own.emplace(session->used, token);
  }
  if (own.size() >= kSessionsOfUserMax) log_out(own.begin()->second);
}

void Sessions::log_out(const std::string& token) {
  if (auto node = by_token_.extract(token))
    aio::spawn(gate_, "end of a session", end(std::move(node.mapped())));
}

std::shared_ptr<Session> Sessions::find(const std::string& token) {
  end_old();
  const auto found = by_token_.find(token);
  if (found == by_token_.end()) return of_everybody_;
  found->second->used = reactor_.now();
  return found->second;
}

std::shared_ptr<Session> Sessions::latest() {
  end_old();
  std::shared_ptr<Session> last = of_everybody_;
  for (const auto& [token, session] : by_token_) {
    if (!last || session->used > last->used) last = session;
  }
  return last;
}

void Sessions::end_old() {
  const base::MonoTime now = reactor_.now();
  std::vector<std::string> old;
  for (const auto& [token, session] : by_token_) {
    session->forget_old_look(now);
    if (session->is_refused || now - session->used >= kIdleMax || now - session->began >= kAgeMax ||
        now >= session->bearer_ends.value_or(base::MonoTime::max()))
      old.push_back(token);
  }
  for (const std::string& token : old) log_out(token);
}

Task<> Sessions::end(std::shared_ptr<Session> session) {
  co_await session->admin.stop();
  co_await aio::yield(reactor_);  // Out of the client's last task, before the client is destroyed.
}

Task<> Sessions::stop() {
  while (!by_token_.empty()) log_out(std::string(by_token_.begin()->first));
  if (of_everybody_) co_await end(of_everybody_);
  co_await gate_.close();
}

}  // namespace penstock::console
