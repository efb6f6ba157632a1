#include "cli/backup/broker_target.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/disk.h"
#include "base/rest/query.h"
#include "base/text.h"
#include "kafka/client/secure_transport.h"
#include "kafka/tls/context.h"
#include "operator/pki/secrets.h"
#include "operator/resources/cluster/security.h"

namespace penstock::cli::backups {
namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using kube::text_at;

constexpr base::Duration kConnectTimeout = base::seconds(10);
constexpr base::Duration kJobCallTimeout = base::seconds(15);
// The broker makes about three requests for each partition.
constexpr base::Duration kDescribeTimeout = base::seconds(900);
constexpr std::size_t kResponseBytesMax = 256 << 20;
constexpr std::int64_t kKeyFileBytesMax = 1 << 20;
constexpr int kResubmissionsMax = 3;

Result<Json> body_of(const net::HttpClientResponse& response) {
  if (response.status == 0)
    return fail(Errc::kUnavailable, "the connection was closed. If the nodes use TLS, pass --tls-dir");
  auto json = kube::parse_json(response.body);
  if (response.status == 200 || response.status == 202) {
    if (json && json->is_object()) return json;
    return fail(Errc::kCorrupt, "the response is not a JSON object, so this may not be an admin port");
  }
  // Of the routes that are called here, only that of describe() gives these reasons.
  if (json && is_backup_unusable(text_at(*json, "/reason"))) return json;
  const std::string error = json ? text_at(*json, "/error") : "";
  const std::string text = fmt::format("HTTP {}{}{}", response.status, error.empty() ? "" : ": ", error);
  if (response.status == 401 || response.status == 403)
    return fail(Errc::kPermissionDenied, text + ". Pass the broker's admin token with --token-file");
  if (response.status == 404)
    return fail(Errc::kUnsupported,
                text + ". This is not a broker's admin port, or the broker is too old for this command");
  return fail(response.status >= 500 ? Errc::kUnavailable : Errc::kInvalidArgument, text);
}

Json job_body(const JobRequest& request) {
  if (request.action == Action::kReleaseRetention)
    return resources::release_retention_request(request.selection.topics);
  Json body = {{"action", action_name(request.action)}, {"backup", request.name}};
  if (!request.prefix.empty()) body["prefix"] = request.prefix;
  if (request.action == Action::kRestoreTopics) resources::add_topic_selection(request.selection, body);
  if (request.is_dry_run) body["dryRun"] = true;
  if (request.is_for_new_cluster) body["newCluster"] = true;
  if (request.is_full) body["full"] = true;
  if (request.suspends_retention) body["suspendRetention"] = true;
  return body;
}

std::optional<Outcome> outcome_of_job(const Json& job) {
  const std::string state = text_at(job, "/state");
  if (state != "Completed" && state != "Failed") return std::nullopt;
  return Outcome{.state = state == "Failed" ? Outcome::State::kFailed : Outcome::State::kCompleted,
                 .reason = text_at(job, "/reason"),
                 .message = state == "Failed" ? text_at(job, "/message") : "",
                 .warnings = strings_at(job, "/warnings"),
                 .backup = kube::value_at(job, "/result"),
                 .account = account_at(job, "/account")};
}

// Returns the outcome of `penstock backup cancel` once the job has ended.
Outcome outcome_of_cancellation(const Json& job) {
  const std::string action = text_at(job, "/action");
  if (text_at(job, "/reason") != "Cancelled")
    return failed_outcome(
        "TooLate", fmt::format("the job {} has ended with the state {}", action, text_at(job, "/state")));
  std::string message = fmt::format("Cancelled the job {} for backup {}.", action, text_at(job, "/backup"));
  if (action == action_name(Action::kRestoreTopics) && !job.contains("dryRun"))
    message += " Its unfinished topics stay read-only. Repeat the restore to resume it, or delete them.";
  if (action == action_name(Action::kRestore) && !job.contains("dryRun"))
    message +=
        " The cluster rejects clients until you repeat the restore. With spec.restoreFrom, the operator does "
        "that.";
  return {.message = std::move(message)};
}

class BrokerTarget final : public AdminPortTarget {
 public:
  BrokerTarget(Runtime runtime, std::shared_ptr<const kafka::TlsContext> tls, BrokerAddress address,
               const Following& following)
      : reactor_(runtime.reactor),
        // The nodes' certificates do not name their addresses, and their CA signs no others.
        transport_(runtime.reactor, runtime.sockets, runtime.random,
                   [keys = std::move(tls)](const std::string&) {
                     return kafka::ClientSecurity{.tls = keys, .checks_host = false, .login = {}};
                   }),
        address_(std::move(address)),
        following_(following) {}

  Task<Result<Json>> list(std::string prefix) override {
    const std::string query = prefix.empty() ? "" : "?" + rest::encode_query({{"prefix", prefix}});
    CO_TRY_ASSIGN(const Json response,
                  co_await call("/v1/backups" + query, std::nullopt, address_.list_timeout));
    if (!kube::value_at(response, "/backups").is_array())
      co_return fail(Errc::kCorrupt, "the response of " + address_.url.authority + " has no list of backups");
    co_return kube::list_at(response, "/backups");
  }

  Task<Result<Json>> describe(DescribeRequest request) override {
    std::vector<std::string> query;
    if (!request.prefix.empty()) query.push_back(rest::encode_query({{"prefix", request.prefix}}));
    for (const std::string& topic : request.topics) query.push_back(rest::encode_query({{"topic", topic}}));
    return call(fmt::format("/v1/backup-contents/{}{}{}", request.name, query.empty() ? "" : "?",
                            fmt::join(query, "&")),
                std::nullopt, kDescribeTimeout);
  }

  Task<Result<Json>> get(std::string path) override {
    return call(std::move(path), std::nullopt, kJobCallTimeout);
  }

  Task<Result<Outcome>> run(JobRequest request) override {
    request_ = std::move(request);
    resubmissions_ = 0;
    CO_TRY(co_await submit());
    if (request_.action == Action::kCancel && job_id_.empty())
      co_return failed_outcome(std::string(kNoJobReason), "no job for that backup is running on this broker");
    const JobCheck check = [this](JobProgress& progress) { return check_job(progress); };
    co_return co_await follow_job(reactor_, following_, check);
  }

 private:
  // A request with a body is a POST.
  Task<Result<Json>> call(std::string path, std::optional<std::string> body, base::Duration timeout) {
    const net::HttpUrl& url = address_.url;
    const std::string broker = "admin port " + url.authority;
    auto stream = co_await transport_.connect(url.host, url.port, reactor_.now() + kConnectTimeout);
    if (!stream) co_return fail(stream.error().context(broker));
    net::HttpClientRequest request{.method = body ? "POST" : "GET",
                                   .target = std::move(path),
                                   .host = url.authority,
                                   .body = std::move(body),
                                   .response_body_bytes_max = kResponseBytesMax};
    if (!address_.token.empty()) request.headers = "Authorization: Bearer " + address_.token + "\r\n";
    const auto response =
        co_await net::http_exchange(reactor_, **stream, std::move(request), reactor_.now() + timeout);
    auto json = response ? body_of(*response) : fail(response.error());
    if (!json) co_return fail(json.error().context(broker));
    co_return json;
  }

  Task<Result<>> submit() {
    CO_TRY_ASSIGN(const Json job,
                  co_await call("/v1/backup-jobs", job_body(request_).dump(), kJobCallTimeout));
    job_id_ = text_at(job, "/id");
    co_return Result<>{};
  }

  Task<Result<std::optional<Outcome>>> check_job(JobProgress& progress) {
    CO_TRY_ASSIGN(const Json response, co_await call("/v1/backup-jobs", std::nullopt, kJobCallTimeout));
    const bool is_cancellation = request_.action == Action::kCancel;
    for (const Json& job : kube::list_at(response, "/jobs")) {
      if (text_at(job, "/id") != job_id_ || text_at(job, "/backup") != request_.name ||
          (text_at(job, "/action") != action_name(request_.action) && !is_cancellation))
        continue;
      progress = progress_of(job);
      const std::optional<Outcome> outcome = outcome_of_job(job);
      co_return outcome&& is_cancellation ? outcome_of_cancellation(job) : outcome;
    }
    if (is_cancellation)
      co_return failed_outcome("Interrupted", "the broker has restarted, so the job may be started again");
    // A broker forgets its jobs when it restarts. Every job is safe to repeat.
    if (resubmissions_ == kResubmissionsMax)
      co_return failed_outcome("Interrupted", "the broker restarted repeatedly during the job");
    CO_TRY(co_await submit());
    ++resubmissions_;
    progress = {.step = "Starting the job again after a restart of the broker"};
    co_return std::nullopt;
  }

  aio::Reactor& reactor_;
  kafka::SecureTransport transport_;
  const BrokerAddress address_;
  const Following& following_;
  JobRequest request_;
  std::string job_id_;
  int resubmissions_ = 0;
};

Result<std::string> read_text(const std::string& path) {
  base::PosixDisk disk;
  TRY_ASSIGN(const base::Bytes bytes, base::read_file(disk, path, kKeyFileBytesMax));
  return std::string(bytes.begin(), bytes.end());
}

// Returns null while the directory's phase says that the nodes do not use TLS yet.
Result<std::shared_ptr<const kafka::TlsContext>> load_node_keys(const std::string& directory) {
  const auto phase_text = read_text(directory + "/" + resources::kPhaseEntry);
  const auto phase = phase_text ? resources::phase_named(base::trim(*phase_text)) : std::nullopt;
  if (phase && *phase < resources::NodeTls::kDial) return nullptr;
  TRY_ASSIGN(const std::string key, read_text(directory + "/" + pki::kKeyEntry));
  TRY_ASSIGN(const std::string certificate, read_text(directory + "/" + pki::kCertificateEntry));
  TRY_ASSIGN(const std::string trusted, read_text(directory + "/" + pki::kTrustedEntry));
  kafka::SslConfig config;
  TRY(config.load({{"ssl.keystore.type", "PEM"},
                   {"ssl.keystore.key", key},
                   {"ssl.keystore.certificate.chain", certificate},
                   {"ssl.truststore.type", "PEM"},
                   {"ssl.truststore.certificates", trusted}}));
  return kafka::TlsContext::for_client(config, {});
}

}  // namespace

std::unique_ptr<BackupTarget> make_broker_target(Runtime runtime, BrokerAddress address,
                                                 const Following& following) {
  return std::make_unique<BrokerTarget>(runtime, nullptr, std::move(address), following);
}

Result<std::unique_ptr<AdminPortTarget>> open_broker_target(Runtime runtime, const BrokerSettings& settings,
                                                            const Following& following) {
  const auto url = net::parse_http_url(settings.url);
  if (!url || url->target != "/")
    return fail(Errc::kInvalidArgument,
                "--admin-url must have the form http://HOST:PORT or https://HOST:PORT");
  if (url->is_tls && settings.tls_directory.empty())
    return fail(Errc::kInvalidArgument, "an https --admin-url requires --tls-dir");
  BrokerAddress address{.url = *url, .list_timeout = settings.list_timeout};
  if (!settings.token_file.empty()) {
    const auto text = read_text(settings.token_file);
    auto token = text ? checked_token(*text) : fail(text.error());
    if (!token) return fail(token.error().context("--token-file"));
    address.token = std::move(*token);
  }
  Result<std::shared_ptr<const kafka::TlsContext>> tls = nullptr;
  if (!settings.tls_directory.empty()) tls = load_node_keys(settings.tls_directory);
  if (!tls) return fail(tls.error().context("--tls-dir"));
  if (url->is_tls && *tls == nullptr)
    return fail(Errc::kInvalidArgument, "the phase in --tls-dir disables TLS, so use an http --admin-url");
  return std::make_unique<BrokerTarget>(runtime, std::move(*tls), std::move(address), following);
}

Result<std::string> checked_token(std::string_view text) {
  const std::string_view token = base::trim(text);
  if (token.empty() || std::ranges::any_of(token, [](char c) { return c < ' ' || c > '~'; }))
    return fail(Errc::kInvalidArgument, "the admin token must be one line of printable ASCII characters");
  return std::string(token);
}

}  // namespace penstock::cli::backups
