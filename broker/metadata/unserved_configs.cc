#include "broker/metadata/unserved_configs.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

namespace penstock::metadata {
namespace {

constexpr std::string_view kAccess = "principals are named as by the default one";
constexpr std::string_view kTls =
    "there is no TLS: nothing is encrypted, and nobody is known by a certificate";
constexpr std::string_view kLogin = "there is no SASL: nobody has to log in";
constexpr std::string_view kLimit = "there is no such limit";
constexpr std::string_view kPolicy = "no policy is asked: every change that is valid is made";
constexpr std::string_view kTiers = "there is no tiered storage: everything stays on this broker's disk";
constexpr std::string_view kProviders = "values such as ${file:...} would be taken as they stand";
constexpr std::string_view kCordon = "new replicas would be placed there as before";
constexpr UnservedConfig kOfOneListener = {
    "listener.name.", "there are no settings for one listener alone", true, {}};

constexpr std::string_view kThreads = "one reactor thread for each core does this work";
constexpr std::string_view kBounds = "sockets, buffers, waits and time-outs have bounds of their own here";
constexpr std::string_view kMetrics = "metrics are Prometheus', on the admin port";
constexpr std::string_view kPrepared = "there is no two-phase commit: no transaction outlives its time-out";
constexpr std::string_view kGroups = "there are only classic groups yet";
constexpr std::string_view kDirectories = "there is one data directory";
constexpr std::string_view kQuotas = "there are no quotas yet";
constexpr std::string_view kInner = "it is for Kafka's own tests and inner workings";

constexpr UnservedConfig kBrokerRows[] = {
    {"principal.builder.class", kAccess, true,
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {"delegation.token.secret.key", kLogin, true},
    {"delegation.token.master.key", kLogin, true},
    {"delegation.token.", kLogin},
    {"security.inter.broker.protocol", kTls, true, "PLAINTEXT"},
    {"security.providers", kTls, true},

    // What tunes TLS and SASL protects nothing by itself.
    {"ssl.client.auth", kTls, true, "none"},
    {"ssl.allow.dn.changes", kTls},
    {"ssl.allow.san.changes", kTls},
    {"ssl.cipher.suites", kTls},
    {"ssl.enabled.protocols", kTls},
    {"ssl.endpoint.identification.algorithm", kTls},
    {"ssl.keymanager.algorithm", kTls},
    {"ssl.keystore.type", kTls},
    {"ssl.principal.mapping.rules", kTls},
    {"ssl.protocol", kTls},
    {"ssl.provider", kTls},
    {"ssl.secure.random.implementation", kTls},
    {"ssl.trustmanager.algorithm", kTls},
    {"ssl.truststore.type", kTls},
    {"ssl.", kTls, true},
    {"sasl.enabled.mechanisms", kLogin, true, "GSSAPI"},
    {"sasl.mechanism.", kLogin, true, "GSSAPI"},
    {"sasl.kerberos.", kLogin},
    {"sasl.login.", kLogin},
    {"sasl.oauthbearer.", kLogin},
    {"sasl.server.max.receive.size", kLogin},
    {"sasl.", kLogin, true},
    {"connections.max.reauth.ms", kLogin, true, "0"},
    {"connection.failed.authentication.delay.ms", kLogin},

    {"max.connection.creation.rate", kLimit, true, "2147483647"},
    {"max.connections.per.ip", kLimit, true, "2147483647"},
    {"max.connections.per.ip.overrides", kLimit, true},
    {"client.quota.callback.class", kLimit, true},
    {"create.topic.policy.class.name", kPolicy, true},
    {"alter.config.policy.class.name", kPolicy, true},
    {"config.providers", kProviders, true},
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
    {"quota.window.", kQuotas},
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
  return row == nullptr ? &kOfOneListener : row;
}

const UnservedConfig* find_unserved_of_topic(std::string_view name) { return find_row(kTopicRows, name); }

base::Result<Unserved> check_unserved(std::string_view name, std::string_view value) {
  const UnservedConfig* row = find_unserved(name);
  if (row == nullptr) return Unserved::kUnknown;
  if (row->is_refused && !value.empty() && value != row->harmless) {
    return base::fail(base::Errc::kUnsupported,
                      fmt::format("config {}: is not supported, and without it {}", name, row->why));
  }
  return Unserved::kWithoutEffect;
}

}  // namespace penstock::metadata
