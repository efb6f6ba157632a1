#include "cli/console/server.h"

#include <list>

#include <nlohmann/json.hpp>

#include "base/aio/sleep.h"
#include "base/json_depth.h"
#include "base/log.h"
#include "cli/client/detour.h"
#include "cli/console/backup_source.h"
#include "cli/console/bearer.h"
#include "cli/console/calls.h"
#include "cli/console/front_door.h"
#include "cli/console/https.h"
#include "cli/console/shared_calls.h"
#include "cli/console/user_actions.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"

namespace penstock::console {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr base::Logger log("console");
constexpr std::size_t kBodyBytesMax = 2 << 20;
constexpr std::size_t kSmallBodyBytesMax = 64 << 10;
constexpr std::size_t kBodyValuesMax = 1000;  // Parsed, each takes many times its bytes.
constexpr int kBodyDepthMax = 4;
constexpr std::size_t kUserBytesMax = 1024;
constexpr auto kInterruptTick = base::milliseconds(200);
constexpr std::string_view kBearer = "Bearer ";

constexpr struct {
  std::string_view name;
  Answer (*answer)(const Call&);
  bool writes = false;
  bool is_of_all = false;   // It tells of all topics, groups or transactions.
  std::size_t at_once = 0;  // Of all sessions, where what it reads grows with the cluster. 0: any number.
} kCalls[] = {
    {.name = "cluster", .answer = cluster_call, .is_of_all = true, .at_once = 4},
    {"pulse", pulse_call},
    {.name = "findings", .answer = findings_call, .at_once = 2},
    {"configs", configs_call},
    {.name = "groups", .answer = groups_call, .is_of_all = true, .at_once = 2},
    {.name = "group", .answer = group_call, .at_once = 4},
    {.name = "transactions", .answer = transactions_call, .is_of_all = true, .at_once = 2},
    {.name = "topics", .answer = topics_call, .is_of_all = true, .at_once = 4},
    {.name = "traffic", .answer = traffic_call, .is_of_all = true, .at_once = 2},
    {.name = "sizes", .answer = sizes_call, .is_of_all = true, .at_once = 2},
    {.name = "acls", .answer = acls_call, .is_of_all = true, .at_once = 2},
    {.name = "backups", .answer = backups_call, .is_of_all = true, .at_once = 1},  // BackupSource needs 1.
    {.name = "connectors", .answer = connectors_call, .is_of_all = true, .at_once = 2},
    {.name = "connector-trace", .answer = connector_trace_call, .at_once = 1},
    {.name = "reset-preview", .answer = reset_preview_call, .writes = true, .at_once = 2},
    // Two resets of one group must not both pass the check of its offsets.
    {.name = "reset", .answer = reset_call, .writes = true, .at_once = 1},
    {"topic-sizes", topic_sizes_call},
    {"topic", topic_call},
    {"offsets", offsets_call},
    {"records", records_call},
    {.name = "record-schema", .answer = record_schema_call, .at_once = 4},
    {.name = "produce-schemas", .answer = produce_schemas_call, .writes = true, .at_once = 4},
    {"produce", produce_call, true},
};

// Outside of strings.
std::size_t commas_in(std::string_view json) {
  std::size_t count = 0;
  bool is_in_string = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    if (json[i] == '"') is_in_string = !is_in_string;
    if (json[i] == ',' && !is_in_string) ++count;
    if (json[i] == '\\') ++i;
  }
  return count;
}

int status_of(Errc code) {
  switch (code) {
    case Errc::kInvalidArgument:
      return 400;
    case Errc::kPermissionDenied:
      return 403;
    case Errc::kNotFound:
      return 404;
    case Errc::kConflict:
      return 409;
    case Errc::kLimitExceeded:
      return 429;
    default:
      return 503;
  }
}

net::HttpReply reply(int status, const Json& json) {
  return guarded(status, "application/json", view::text_of(json));
}
net::HttpReply refusal(int status, const std::string& why) { return reply(status, {{"error", why}}); }

Task<net::HttpReply> reply_with(Answer answer) {
  const Result<Json> json = co_await std::move(answer);
  if (!json) co_return refusal(status_of(json.error().code()), json.error().what());
  co_return reply(json->contains(kNeedsConfirmation) ? 428 : 200, *json);
}

class Server {
 public:
  Server(aio::AsioReactor& reactor, const Settings& settings)
      : reactor_(reactor),
        settings_(settings),
        sockets_(reactor),
        sessions_(reactor, sockets_, random_, settings.client, settings.has_logins),
        watcher_(reactor, sockets_, sessions_, settings.metrics),
        balancing_(reactor, random_, settings.balancing),
        backups_({reactor, sockets_, random_}, settings.balancing) {
    routes_.add("POST", std::string(kCallPrefix) + "*",
                [this](net::HttpRequest request) { return answer_call(std::move(request)); });
  }

  // `outcome` outlives it.
  Task<> run(Result<>& outcome) {
    co_await aio::yield(reactor_);
    outcome = listen();
    if (outcome) {
      watcher_.start();
      while (!cli::is_interrupted()) {
        (void)co_await aio::sleep_for(reactor_, kInterruptTick);
        if (https_) co_await https_->refresh();
      }
    }
    shared_.close();
    co_await balancing_.stop();
    co_await backups_.stop();
    for (net::HttpServer& port : ports_) co_await port.stop();
    co_await sessions_.stop();
    co_await watcher_.stop();
    reactor_.post([this] { reactor_.stop(); });
  }

 private:
  Result<> listen() {
    if (settings_.admin_port) TRY(backups_.use_admin_port(*settings_.admin_port));
    if (!settings_.key_file.empty()) {
      const Result<> opened = https_.emplace(reactor_).open(settings_.certificate_file, settings_.key_file);
      if (!opened) return fail(opened.error().context("Failed to load --tls-cert and --tls-key"));
    }
    for (const kafka::Endpoint& at : settings_.listen) {
      ports_.emplace_back(reactor_, std::bind_front(&Server::answer, this),
                          net::HttpServerOptions{"address", kBodyBytesMax});
      if (https_) https_->cover(ports_.back());
      if (const Result<> started = ports_.back().start(at.host, at.port); !started)
        return fail(started.error().code(),
                    started.error().what() + "; choose another address with --listen");
    }
    const std::string& host = settings_.listen.front().host;
    const bool is_local = host.empty() || host == "127.0.0.1" || host == "0.0.0.0" || host == "::";
    const kafka::Endpoint shown{is_local ? "localhost" : host, ports_.front().port()};
    cli::print_out("The console is at {}://{}\n", https_ ? "https" : "http", shown.to_string());
    return cli::flush_output();
  }

  Task<net::HttpReply> answer(net::HttpRequest request) {
    if (auto early = answer_at_door(request, settings_.hosts)) co_return std::move(*early);
    co_return co_await routes_.answer(std::move(request));
  }

  Task<net::HttpReply> answer_call(net::HttpRequest request) {
    // Anybody on the way could have made such a page.
    if (https_ && request.origin.starts_with("http:"))
      co_return refusal(
          403,
          "Request rejected: the console uses HTTPS, but the request came from a page loaded over HTTP.");
    const std::string name = request.target.substr(kCallPrefix.size());
    const std::string token =
        request.authorization.starts_with(kBearer) ? request.authorization.substr(kBearer.size()) : "";
    const std::shared_ptr<Session> session = sessions_.find(token);
    const bool may_be_large =
        (name == "produce" || name.starts_with("reset")) && session && settings_.may_write;
    if ((!may_be_large && request.body.size() > kSmallBodyBytesMax) ||
        commas_in(request.body) > kBodyValuesMax)
      co_return refusal(413, "The request is too large.");
    const Json values = base::is_json_deeper_than(request.body, kBodyDepthMax)
                            ? Json()
                            : Json::parse(request.body, nullptr, false);
    if (!values.is_object()) co_return refusal(400, "The body must be a flat JSON object.");
    if (name == "login" && values.contains("token")) co_return co_await log_in_by_token(values);
    if (name == "login") co_return co_await log_in(values);
    if (name == "session") {
      co_return reply(200, {{"name", settings_.name},
                            {"hasLogins", settings_.has_logins},
                            {"takesPasswords", settings_.takes_passwords},
                            {"takesTokens", settings_.takes_tokens},
                            {"needsLogin", !session},
                            {"user", session ? session->user : ""},
                            {"mayWrite", settings_.may_write}});
    }
    if (!session) co_return refusal(401, "Log in first.");
    if (name == "logout") {
      sessions_.log_out(token);
      co_return reply(200, Json::object());
    }
    watcher_.attend();
    for (const auto& known : kCalls) {
      if (known.name != name) continue;
      if (known.writes && !settings_.may_write)
        co_return refusal(403,
                          "This console is read-only. To allow writes, start it with --access read-write.");
      const bool is_authenticated = co_await sessions_.reauthenticate(session);
      const bool may_describe = co_await session->may_describe(reactor_.now());
      if (session->is_refused) {
        log.info("Ending a session of user {}, whose credentials the brokers no longer accept",
                 view::text_of(session->user));
        co_return refusal(401, "The brokers no longer accept your credentials. Log in again.");
      }
      // The other calls stay available, because they show why no broker responds.
      if (!is_authenticated && (known.writes || name == "records"))
        co_return refusal(503, "Failed to verify your credentials, because no bootstrap server responded.");
      const Call call{reactor_,   random_,  *session, session->admin,         watcher_, values, may_describe,
                      balancing_, backups_, schemas_, settings_.login_options};
      auto work = reply_with(known.answer(call));
      if (known.at_once > 0) work = shared_.in_turn(name, known.at_once, std::move(work));
      if (known.is_of_all) work = shared_.answer({session.get(), name}, request.body, std::move(work));
      co_return co_await std::move(work);
    }
    co_return refusal(404, "Unknown API call.");
  }

  // `values` are the caller's, which waits.
  Task<net::HttpReply> log_in(const Json& values) {
    const std::string user = text_in(values, "user").value_or("");
    base::Secret password{text_in(values, "password").value_or("")};
    // PLAIN parts its fields by a zero.
    if (user.empty() || password.text.empty() || user.size() + password.text.size() > kUserBytesMax ||
        (user + password.text).contains('\0'))
      co_return refusal(400, "Enter a valid user name and password.");
    if (settings_.has_logins && !settings_.takes_passwords)
      co_return refusal(400, "This console accepts only OAuth tokens, not passwords.");
    co_return welcome(user, co_await sessions_.log_in(user, std::move(password)));
  }

  Task<net::HttpReply> log_in_by_token(const Json& values) {
    if (!settings_.takes_tokens) co_return refusal(400, "This console does not accept OAuth tokens.");
    base::Secret token{text_in(values, "token").value_or("")};
    const Result<Bearer> bearer = read_bearer(token.text);
    if (!bearer) co_return refusal(400, bearer.error().what());
    // A broker goes on serving a connection whose token has expired.
    const auto left =
        std::min(base::milliseconds(bearer->expires_ms.value_or(INT64_MAX) - reactor_.wall_ms()),
                 std::chrono::ceil<base::milliseconds>(Sessions::kAgeMax));
    if (left.count() <= 0) co_return refusal(401, "The token has expired.");
    co_return welcome(bearer->user,
                      co_await sessions_.log_in(bearer->user, std::move(token), reactor_.now() + left));
  }

  static net::HttpReply welcome(const std::string& user, const Result<std::string>& token) {
    if (token) {
      log_user_action(fmt::format("User {} logged in", view::text_of(user)));
      return reply(200, {{"token", *token}});
    }
    log.info("Failed login of user {}: {}", view::text_of(user), view::text_of(token.error().what()));
    const Errc code = token.error().code();
    return refusal(code == Errc::kPermissionDenied ? 401 : status_of(code),
                   "Login failed: " + token.error().what());
  }

  aio::AsioReactor& reactor_;
  SharedCalls shared_{reactor_};
  const Settings& settings_;
  base::SystemRandom random_;
  cli::DetourSockets sockets_;
  Sessions sessions_;
  Watcher watcher_;
  BalancingSource balancing_;
  BackupSource backups_;
  RecordSchemas schemas_{reactor_, settings_.schemas};
  net::HttpRoutes routes_ = page_routes();
  std::optional<Https> https_;
  std::list<net::HttpServer> ports_;
};

}  // namespace

Result<> serve(const Settings& settings) {
  base::SystemClock clock;
  aio::BlockingPool pool(2);  // For searches and names.
  aio::AsioReactor reactor(clock, pool);
  Server server(reactor, settings);
  Result<> outcome;
  // Brokers log neither produced records nor offset commits, so this is the only trace of who made them.
  base::set_log_level(base::LogLevel::kInfo);
  cli::catch_interrupts();
  aio::start_detached(server.run(outcome));
  reactor.run();
  return outcome;
}

}  // namespace penstock::console
