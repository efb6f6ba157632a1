// What else a broker stands on: certificates, limits, a clock.
#include <algorithm>
#include <cstdlib>

#include "operator/doctor/rules/rules.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::diagnosis {
namespace {

constexpr std::int64_t kExpiresSoonMs = 7 * 86'400'000;
constexpr std::int64_t kFilesPercent = 90;
constexpr std::int64_t kTestedReplicasMax = 100'000;
constexpr std::int64_t kReplicasPercent = 80;
constexpr std::int64_t kClockOffMs = 5'000;

Remedy renewal(const Case& found, const BrokerFacts& broker) {
  if (found.now.resource) {
    return {
        "Renew the certificate in its Secret. If the operator issues it, check the events for why it was not "
        "renewed",
        found.kubectl("describe kafkacluster " + found.now.resource->name)};
  }
  return {
      "Replace the certificate in ssl.keystore.location; Penstock brokers reload it within a second. To "
      "inspect the current one",
      fmt::format("openssl s_client -connect {} </dev/null | openssl x509 -noout -subject -dates",
                  shell_word(broker.contact.address))};
}

void check_certificate_ends(Case& found, std::int32_t id, const BrokerFacts& broker) {
  std::vector<std::string> evidence;
  bool has_ended = broker.contact.outcome == Contact::kCertificateExpired;
  if (has_ended) evidence.push_back(broker.contact.error);
  static const Gauges kNone;
  for (const auto& [listener, end_ms] : (broker.gauges ? *broker.gauges : kNone).certificate_ends) {
    if (end_ms > found.now.wall_ms + kExpiresSoonMs) continue;
    has_ended |= end_ms <= found.now.wall_ms;
    evidence.push_back(
        fmt::format("The certificate of listener {} is valid until {}", listener, kube::rfc3339(end_ms)));
  }
  if (evidence.empty()) return;
  Finding& finding = found.add(has_ended ? "CertificateExpired" : "CertificateExpires",
                               has_ended ? Severity::kCritical : Severity::kWarning, broker_name(id),
                               fmt::format("A TLS certificate of broker {} {}", id,
                                           has_ended ? "has expired" : "expires within a week"));
  finding.evidence = std::move(evidence);
  finding.remedies = {renewal(found, broker)};
  found.blame(finding, broker_name(id), {"KeysUnusable"});
}

}  // namespace

void check_certificates(Case& found) {
  for (const auto& [id, broker] : found.now.brokers) {
    const Gauges* earlier = found.earlier_gauges(id);
    // For a moment they are, while one file is new and the other is not.
    if (broker.gauges && broker.gauges->are_keys_unusable && earlier != nullptr &&
        earlier->are_keys_unusable) {
      Finding& finding =
          found.add("KeysUnusable", Severity::kWarning, broker_name(id),
                    fmt::format("Broker {} cannot reload its TLS key or certificate files", id));
      finding.evidence = {
          "The broker still uses the certificates that it loaded earlier, but would fail to restart"};
      finding.remedies = {
          {"Find the file in the broker's log and correct it", found.log_of(id, "ssl|tls|certificate")}};
    }
    check_certificate_ends(found, id, broker);
  }
}

void check_limits(Case& found) {
  for (const auto& [id, broker] : found.now.brokers) {
    if (!broker.gauges) continue;
    const Gauges& gauges = *broker.gauges;
    if (gauges.open_files_max > 0 && gauges.open_files >= gauges.open_files_max / 100 * kFilesPercent) {
      Finding& finding = found.add("FilesRunOut", Severity::kWarning, broker_name(id),
                                   fmt::format("Broker {} is close to its open file limit", id));
      finding.evidence = {
          fmt::format("{} of {} file descriptors are in use", gauges.open_files, gauges.open_files_max)};
      finding.remedies = {{"Raise the open file limit of the broker's process, then restart the broker",
                           "ulimit -n 1048576"}};
    }
    if (gauges.replicas >= kTestedReplicasMax / 100 * kReplicasPercent) {
      Finding& finding =
          found.add("TooManyPartitions", Severity::kWarning, broker_name(id),
                    fmt::format("Broker {} is near or above the tested number of partitions", id));
      finding.evidence = {fmt::format("It has {} partition replicas, and Penstock is tested with up to {}",
                                      gauges.replicas, kTestedReplicasMax)};
      finding.remedies = {{"Add brokers, or delete topics that are no longer used. To list those",
                           found.ask("penstock topics list --unused 30d")}};
    }
    const Gauges* earlier = found.earlier_gauges(id);
    if (gauges.waiting_for_memory > 0 && earlier != nullptr && earlier->waiting_for_memory > 0) {
      Finding& finding = found.add("RequestsWait", Severity::kWarning, broker_name(id),
                                   fmt::format("Broker {} has exhausted its request memory", id));
      finding.evidence = {"The broker has paused reading from " +
                          counted(gauges.waiting_for_memory, "connection")};
      finding.remedies = {
          {"Give the broker more memory, or raise queued.max.request.bytes. To see the current value",
           found.ask(fmt::format("kafka-configs.sh --describe --all --broker {}", id)) +
               " | grep queued.max"}};
      found.blame(finding, broker_name(id), {"DiskSlow"});
    }
  }
}

// Right is the middle one of all clocks, ours among them; of two, ours.
void check_clocks(Case& found) {
  std::vector<std::int64_t> all = {0};
  for (const auto& [id, broker] : found.now.brokers)
    if (broker.gauges && broker.gauges->clock_ahead_ms) all.push_back(*broker.gauges->clock_ahead_ms);
  std::ranges::sort(all);
  const std::int64_t lower = all[(all.size() - 1) / 2];
  const std::int64_t upper = all[all.size() / 2];
  const std::int64_t right = std::abs(lower) < std::abs(upper) ? lower : upper;
  const auto tell = [&](const std::string& who, Severity severity, std::int64_t ahead_ms) {
    if (std::abs(ahead_ms) < kClockOffMs) return;
    Finding& finding =
        found.add("ClockOff", severity, who,
                  fmt::format("The clock of {} is {}", who, ahead_ms > 0 ? "ahead" : "behind"));
    finding.evidence = {
        fmt::format("It differs by {} from the median of {} clocks", span_text(std::abs(ahead_ms)),
                    all.size()),
        "Clock skew affects retention, transaction timeouts, and the validity of certificates and tokens"};
    finding.remedies = {{"Enable time synchronization on that host", "timedatectl set-ntp true"}};
  };
  for (const auto& [id, broker] : found.now.brokers) {
    if (broker.gauges && broker.gauges->clock_ahead_ms)
      tell(broker_name(id), Severity::kWarning, *broker.gauges->clock_ahead_ms - right);
  }
  tell(found.now.viewpoint, Severity::kNote, -right);
}

}  // namespace penstock::diagnosis
