#include "broker/metadata/unserved_configs.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "base/config_text.h"

namespace penstock::metadata {
namespace {

constexpr std::string_view kAccess = "only the default principal builder is available";
constexpr std::string_view kTls =
    "TLS uses OpenSSL, so Java security providers do not apply, and a reloaded certificate may have a "
    "different DN or SANs";
constexpr std::string_view kLogin = "only the built-in PLAIN, SCRAM and OAUTHBEARER mechanisms are available";
constexpr std::string_view kOwnLogin =
    "nodes authenticate to each other with a password and do not fetch tokens";
constexpr std::string_view kLimit = "only quotas stored in the cluster metadata are applied";
constexpr std::string_view kPolicy = "policy plugins are not loaded, so every valid change is accepted";
constexpr std::string_view kTierPlugins =
    "tiered storage is built in, and penstock.object.store.* configures it instead of a plugin";
constexpr std::string_view kTierBounds = "tiered storage uses built-in limits and timeouts";
constexpr std::string_view kCordon =
    "log directories cannot be cordoned, so new replicas would still be placed there";
constexpr UnservedConfig kOfOneListener = {"listener.name.",
                                           "only TLS and SASL configs can be set per listener, in "
                                           "server.properties and with the listener name in lower case",
                                           true,
                                           {}};

constexpr std::string_view kThreads =
    "one reactor thread per CPU core does this work (see penstock.reactors)";
constexpr std::string_view kBounds =
    "Penstock uses built-in values for this socket, buffer or timing setting";
constexpr std::string_view kMetrics =
    "metrics are served only in Prometheus format, on the admin and monitor ports";
constexpr std::string_view kPrepared =
    "two-phase commit is not implemented, so every transaction is subject to its timeout";
constexpr std::string_view kOffload = "assignments are always computed by the group's coordinator";
constexpr std::string_view kShareClasses =
    "only the built-in share state persister and dead-letter writer are available";
constexpr std::string_view kDirectories = "a broker has only one data directory";
constexpr std::string_view kInner = "it is an internal or test-only setting of Apache Kafka";

constexpr UnservedConfig kBrokerRows[] = {
    {"principal.builder.class", kAccess, true,
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {"delegation.token.", kLogin},
    {"security.providers", kTls, true},
    {"ssl.allow.dn.changes", kTls},
    {"ssl.allow.san.changes", kTls},
    {"ssl.keymanager.algorithm", kTls},
    {"ssl.protocol", "ssl.enabled.protocols selects the TLS versions"},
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
    {"sasl.oauthbearer.scope.claim.name", "permissions come from ACLs, not from token scopes"},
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
    {"early.start.listeners",
     "controller listeners always start first, and the others start when the broker is ready"},
    {"fetch.purgatory.purge.interval.requests", kBounds},
    {"log.cleaner.io.buffer.size", kBounds},
    {"metadata.max.idle.interval.ms", kBounds},
    {"offsets.topic.compression.codec", "committed offsets are stored uncompressed"},
    {"producer.purgatory.purge.interval.requests", kBounds},
    {"queued.max.requests", "queued.max.request.bytes limits queued requests instead"},
    {"replica.socket.receive.buffer.bytes", kBounds},
    {"request.timeout.ms", kBounds},
    {"socket.", kBounds},

    {"alter.log.dirs.", kDirectories},
    {"log.dir.failure.timeout.ms", kDirectories},
    {"num.replica.alter.log.dirs.threads", kDirectories},
    {"replica.alter.log.dirs.io.max.bytes.per.second", kDirectories},
    {"replication.quota.", "replication throttles always use a ten-second window"},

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
     "each open transaction has its own timer, so there is no periodic check"},
    {"transaction.two.phase.commit.enable", kPrepared, true, "false"},
    {"group.consumer.assignor.offload.enable", kOffload},
    {"group.share.assignor.offload.enable", kOffload},
    {"group.streams.assignor.offload.enable", kOffload},
    {"group.share.dlq.manager.class.name", kShareClasses, true,
     "org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager"},
    {"group.share.persister.class.name", kShareClasses, true,
     "org.apache.kafka.server.share.persister.DefaultStatePersister"},
    {"group.streams.topology.description.plugin.class",
     "Java plugins are not loaded, so topology descriptions are not stored"},
    {"group.coordinator.background.threads", kThreads},
    {"group.coordinator.threads", kThreads},
    {"group.coordinator.", kBounds},
    {"share.coordinator.state.topic.compression.codec", "share state is stored uncompressed"},
    {"share.coordinator.threads", kThreads},
    {"share.coordinator.", kBounds},
    {"share.fetch.purgatory.purge.interval.requests", kBounds},
    {"remote.log.metadata.", kTierPlugins},
    {"remote.log.storage.manager.", kTierPlugins},
    {"rlmm.config.", kTierPlugins},
    {"rsm.config.", kTierPlugins},
    {"remote.", kTierBounds},
};

constexpr UnservedConfig kTopicRows[] = {
    {"internal.segment.bytes", kInner},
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
    return base::fail_config(base::Errc::kUnsupported, name, fmt::format("is not supported: {}", row->why));
  }
  return Unserved::kWithoutEffect;
}

}  // namespace penstock::metadata
