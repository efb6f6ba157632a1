#include "broker/metadata/unserved_configs.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "base/config_text.h"

namespace penstock::metadata {
namespace {

constexpr std::string_view kAccess = "principals are named as by the default one";
constexpr std::string_view kTls = "TLS is OpenSSL's, and takes whatever certificates its files have";
constexpr std::string_view kLogin = "logins are by PLAIN, SCRAM and OAUTHBEARER as they are built in";
constexpr std::string_view kOwnLogin = "nodes log in with a password, and fetch no tokens";
constexpr std::string_view kLimit = "quotas are those of the cluster's metadata";
constexpr std::string_view kPolicy = "no policy is asked: every change that is valid is made";
constexpr std::string_view kTiers = "there is no tiered storage: everything stays on this broker's disk";
constexpr std::string_view kCordon = "new replicas would be placed there as before";
constexpr UnservedConfig kOfOneListener = {
    "listener.name.",
    "only TLS and SASL are set for one listener, in server.properties, by its name in lower case",
    true,
    {}};

constexpr std::string_view kThreads = "one reactor thread for each core does this work";
constexpr std::string_view kBounds = "sockets, buffers, waits and time-outs have bounds of their own here";
constexpr std::string_view kMetrics = "metrics are Prometheus', on the admin port";
constexpr std::string_view kPrepared = "there is no two-phase commit: no transaction outlives its time-out";
constexpr std::string_view kGroups = "there are only classic groups yet";
constexpr std::string_view kDirectories = "there is one data directory";
constexpr std::string_view kInner = "it is for Kafka's own tests and inner workings";

constexpr UnservedConfig kBrokerRows[] = {
    {"principal.builder.class", kAccess, true,
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {"delegation.token.", kLogin},
    {"security.providers", kTls, true},
    {"ssl.allow.dn.changes", kTls},
    {"ssl.allow.san.changes", kTls},
    {"ssl.keymanager.algorithm", kTls},
    {"ssl.protocol", "ssl.enabled.protocols says which versions are spoken"},
    {"ssl.provider", kTls},
    {"ssl.secure.random.implementation", kTls},
    {"ssl.trustmanager.algorithm", kTls},
    {"sasl.kerberos.", kLogin},
    {"sasl.login.", kOwnLogin},
    {"sasl.oauthbearer.assertion.", kOwnLogin},
    {"sasl.oauthbearer.client.", kOwnLogin},
    {"sasl.oauthbearer.jwt.retriever.class", kOwnLogin},
    {"sasl.oauthbearer.scope", kOwnLogin},
    {"sasl.oauthbearer.token.endpoint.url", kOwnLogin},
    {"sasl.oauthbearer.scope.claim.name", "rights come from ACLs, not from the scopes of a token"},
    {"sasl.oauthbearer.jwks.endpoint.retry.", kBounds},
    {"sasl.oauthbearer.jwt.validator.class", kLogin, true,
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator"},
    // Also what is mistyped: it may have been meant to protect.
    {"ssl.", kTls, true},
    {"sasl.", kLogin, true},

    {"client.quota.callback.class", kLimit, true},
    {"create.topic.policy.class.name", kPolicy, true},
    {"alter.config.policy.class.name", kPolicy, true},
    {"cordoned.log.dirs", kCordon, true},
    {"remote.log.storage.system.enable", kTiers, true, "false"},

    {"num.io.threads", kThreads},
    {"num.network.threads", kThreads},
    {"num.recovery.threads.per.data.dir", kThreads},
    {"num.replica.fetchers", kThreads},

    {"controller.quorum.append.linger.ms", kBounds},
    {"controller.quorum.fetch.max.bytes", kBounds},
    {"controller.quorum.fetch.snapshot.max.bytes", kBounds},
    {"controller.quorum.retry.backoff.ms", kBounds},
    {"controller.socket.timeout.ms", kBounds},
    {"delete.records.purgatory.purge.interval.requests", kBounds},
    {"early.start.listeners", "controller listeners start first, the others when the broker can serve"},
    {"fetch.purgatory.purge.interval.requests", kBounds},
    {"log.cleaner.io.buffer.size", kBounds},
    {"metadata.max.idle.interval.ms", kBounds},
    {"offsets.topic.compression.codec", "committed offsets are stored as they are"},
    {"producer.purgatory.purge.interval.requests", kBounds},
    {"queued.max.requests", "queued.max.request.bytes bounds them"},
    {"replica.socket.receive.buffer.bytes", kBounds},
    {"request.timeout.ms", kBounds},
    {"socket.", kBounds},

    {"alter.log.dirs.", kDirectories},
    {"log.dir.failure.timeout.ms", kDirectories},
    {"num.replica.alter.log.dirs.threads", kDirectories},
    {"replica.alter.log.dirs.io.max.bytes.per.second", kDirectories},
    {"replication.quota.", "the rate of throttled replicas is kept over one second"},

    {"auto.include.jmx.reporter", kMetrics},
    {"controller.performance.", kMetrics},
    {"kafka.metrics.", kMetrics},
    {"metric.reporters", kMetrics},
    {"metrics.", kMetrics},
    {"telemetry.", kMetrics},

    {"internal.metadata.", kInner},
    {"log.initial.task.delay.ms", kInner},
    {"server.max.startup.time.ms", kInner},
    {"unstable.", kInner},

    {"transaction.abort.timed.out.transaction.cleanup.interval.ms",
     "each open transaction has a timer of its own"},
    {"transaction.two.phase.commit.enable", kPrepared, true, "false"},
    {"errors.deadletterqueue.", kGroups},
    {"group.consumer.", kGroups},
    {"group.coordinator.", kGroups},
    {"group.share.", kGroups},
    {"group.streams.", kGroups},
    {"share.", kGroups},
    {"follower.fetch.last.tiered.offset.enable", kTiers},
    // These are read, as defaults of topics.
    {"log.local.retention.bytes", kTiers},
    {"log.local.retention.ms", kTiers},
    {"log.remote.copy.lag.bytes", kTiers},
    {"log.remote.copy.lag.ms", kTiers},
    {"log.remote.", kTiers},
    {"remote.", kTiers},
};

constexpr UnservedConfig kTopicRows[] = {
    {"errors.deadletterqueue.group.enable", kGroups},
    {"internal.segment.bytes", kInner},
    {"local.retention.", kTiers},
    {"remote.storage.enable", kTiers, true, "false"},
    {"remote.", kTiers},
};

const UnservedConfig* find_row(std::span<const UnservedConfig> rows, std::string_view name) {
  const auto found = std::ranges::find_if(rows, [name](const UnservedConfig& row) {
    return row.name.ends_with('.') ? name.starts_with(row.name) : name == row.name;
  });
  return found == rows.end() ? nullptr : &*found;
}

}  // namespace

const UnservedConfig* find_unserved(std::string_view name, bool is_read) {
  if (!name.starts_with(kOfOneListener.name)) {
    const UnservedConfig* row = find_row(kBrokerRows, name);
    return is_read && row != nullptr && row->name != name ? nullptr : row;
  }
  // listener.name.external.plain.sasl.jaas.config: NAME, and before SASL's the mechanism.
  std::string_view rest = name.substr(kOfOneListener.name.size());
  rest.remove_prefix(std::min(rest.find('.') + 1, rest.size()));
  if (const auto sasl = rest.find(".sasl."); sasl != std::string_view::npos) rest.remove_prefix(sasl + 1);
  const UnservedConfig* row = find_row(kBrokerRows, rest);
  return row == nullptr || row->name == "ssl." || row->name == "sasl." ? &kOfOneListener : row;
}

const UnservedConfig* find_unserved_of_topic(std::string_view name) { return find_row(kTopicRows, name); }

base::Result<Unserved> check_unserved(std::string_view name, std::string_view value) {
  const UnservedConfig* row = find_unserved(name);
  if (row == nullptr) return Unserved::kUnknown;
  value = base::trim_config_value(value);
  const bool is_off = row->harmless == "false" && base::parse_config_boolean(value) == false;
  if (row->is_refused && !value.empty() && value != row->harmless && !is_off) {
    return base::fail(base::Errc::kUnsupported,
                      fmt::format("config {}: is not supported, and without it {}", name, row->why));
  }
  return Unserved::kWithoutEffect;
}

}  // namespace penstock::metadata
