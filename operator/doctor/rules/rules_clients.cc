// What clients meet, and what they do: refusals, quotas, transactions, keys.
#include <algorithm>
#include <tuple>

#include "operator/doctor/rules/rules.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::diagnosis {
namespace {

// Somebody who mistypes once is no trouble of the cluster.
constexpr std::int64_t kRefusalsMin = 5;
// transaction.max.timeout.ms by default. Coordinators hide what the asker may not see, so a younger one that
// none tells of may yet be committed, and must not be aborted in one of its partitions.
constexpr std::int64_t kHangingMs = 15 * 60'000;
// Producers without keys stick to one partition for a batch. So it takes many records to tell, or a log that
// is as uneven.
constexpr std::int64_t kHotRecordsMin = 200;
constexpr std::int64_t kHotRecordsSure = 20'000;
constexpr std::int64_t kHotPerSecondMin = 20;
constexpr double kHotShare = 0.8;

struct Refusal {
  std::int64_t Gauges::* count;
  const char* reason;
  const char* what;
  const char* remedy;
  const char* pattern;
};
constexpr Refusal kRefusals[] = {
    {&Gauges::connections_refused, "ConnectionsRefused",
     "connections that exceed the per-IP connection limit",
     "Find the client's address in the broker's log, then fix its connection leak or raise "
     "max.connections.per.ip",
     "connection"},
    {&Gauges::logins_refused, "LoginsFail", "clients that fail authentication",
     "Find the client in the broker's log and correct its credentials", "login|log in|authenticat"},
    {&Gauges::accesses_refused, "AccessDenied", "requests that fail authorization",
     "Find the principal and the operation in the broker's log. To allow the operation, add an ACL with "
     "kafka-acls.sh --add",
     "denied"},
};

struct Spread {
  std::int64_t total = 0;
  std::int64_t most = 0;
  std::int32_t where = -1;

  void add(std::int32_t partition, std::int64_t records) {
    total += records;
    if (records > most) std::tie(most, where) = std::pair(records, partition);
  }
  double share() const { return total > 0 ? static_cast<double>(most) / static_cast<double>(total) : 0; }
};

void check_topic_spread(Case& found, const std::string& name, const TopicFacts& topic) {
  Spread written;
  Spread kept;
  for (std::int32_t i = 0; i < std::ssize(topic.partitions); ++i) {
    const PartitionFacts& partition = topic.partitions[i];
    const PartitionFacts* earlier = found.before.partition({name, i});
    if (earlier == nullptr || earlier->end < 0 || partition.end < earlier->end || partition.start < 0) return;
    written.add(i, partition.end - earlier->end);
    kept.add(i, partition.end - partition.start);
  }
  const bool is_sure =
      written.total >= kHotRecordsSure || (kept.where == written.where && kept.share() >= kHotShare);
  if (written.total < std::max(kHotRecordsMin, kHotPerSecondMin * found.between_ms() / 1000) ||
      written.share() < kHotShare || !is_sure)
    return;
  const std::string hot = partition_name({name, written.where});
  Finding& finding =
      found.add("HotPartition", Severity::kWarning, "partition " + hot,
                fmt::format("Partition {} receives most of the records produced to its topic", hot));
  finding.evidence = {
      fmt::format("It received {} of {} in {}; the topic has {} partitions", written.most,
                  counted(written.total, "record"), span_text(found.between_ms()), topic.partitions.size()),
      fmt::format("This load falls on broker {} and on one consumer in each group",
                  topic.partitions[written.where].leader)};
  finding.remedies = {
      {"Use record keys that spread more evenly; adding partitions does not split a hot key. To sample the "
       "most frequent keys",
       found.ask(
           fmt::format("kafka-console-consumer.sh --topic {} --partition {} --max-messages 100 --property "
                       "print.key=true --property print.value=false",
                       shell_word(name), written.where)) +
           " | sort | uniq -c | sort -rn"}};
}

}  // namespace

void check_refusals(Case& found) {
  for (const auto& [id, broker] : found.now.brokers) {
    const Gauges* earlier = found.earlier_gauges(id);
    if (!broker.gauges || earlier == nullptr) continue;
    for (const Refusal& refusal : kRefusals) {
      const std::int64_t count = (*broker.gauges).*refusal.count - earlier->*refusal.count;
      if (count < kRefusalsMin || (found.now.lacks_rights && refusal.count == &Gauges::accesses_refused))
        continue;
      Finding& finding = found.add(refusal.reason, Severity::kWarning, broker_name(id),
                                   fmt::format("Broker {} is rejecting {}", id, refusal.what));
      finding.evidence = {fmt::format("{} rejections in {}", count, span_text(found.between_ms()))};
      finding.remedies = {{refusal.remedy, found.log_of(id, refusal.pattern)}};
    }
  }
}

void check_quotas(Case& found) {
  // By quota, user and client.
  std::map<std::tuple<std::string, std::string, std::string>, std::vector<std::string>> waits;
  for (const auto& [id, broker] : found.now.brokers) {
    if (!broker.gauges) continue;
    for (const Gauges::Throttled& one : broker.gauges->throttled)
      waits[{one.quota, one.user, one.client}].push_back(
          fmt::format("{:.2f} s on broker {}", one.seconds, id));
  }
  for (const auto& [key, where] : waits) {
    const auto& [quota, user, client] = key;
    const bool is_address = quota == "connection_creation_rate";
    std::string who = user.empty() ? "" : "user " + user;
    std::string entity = user.empty() ? "" : " --user " + shell_word(user);
    if (!client.empty() || user.empty()) {
      who += (user.empty() ? "" : " with ") + std::string(is_address ? "address " : "client ") + client;
      entity += (is_address ? " --ip " : " --client ") + shell_word(client);
    }
    Finding& finding =
        found.add("ClientThrottled", Severity::kWarning, client.empty() ? who : "client " + client,
                  fmt::format("The {} quota is throttling {}", quota, who));
    finding.evidence = {"The latest throttle time was " + some_of(where)};
    finding.remedies = {
        {"To raise the quota, replace N with the new rate. If a KafkaUser manages the quota, change it there "
         "instead",
         found.ask(fmt::format("kafka-configs.sh --alter{} --add-config {}=N", entity, quota))}};
  }
}

void check_transactions(Case& found) {
  const Facts& now = found.now;
  for (const auto& [name, open] : now.transactions) {
    const auto earlier = found.before.transactions.find(name);
    const PartitionFacts* partition = now.partition(name);
    if (earlier == found.before.transactions.end() || earlier->second.start_offset != open.start_offset ||
        partition == nullptr)
      continue;
    const bool hangs = open.id.empty() && earlier->second.id.empty();
    const std::int64_t since_ms = hangs ? open.written_ms : open.started_ms;
    if (since_ms < 0 || now.wall_ms - since_ms < (hangs ? kHangingMs : 2 * now.patience_ms)) continue;
    const std::string where = partition_name(name);
    Finding& finding =
        found.add(hangs ? "TransactionHangs" : "TransactionOpenForLong",
                  hangs ? Severity::kCritical : Severity::kWarning, "partition " + where,
                  fmt::format("{} is blocking read_committed consumers of {}",
                              hangs ? "A hanging transaction that no coordinator tracks"
                                    : "A long-running transaction with transactional ID " + open.id,
                              where));
    finding.evidence = {
        fmt::format("Producer {} has a transaction open from offset {}, since {} ({} ago) or earlier",
                    open.producer_id, open.start_offset, kube::rfc3339(since_ms),
                    span_text(now.wall_ms - since_ms)),
        counted(partition->end - open.start_offset, "record") +
            " from that offset on cannot be read with isolation.level=read_committed"};
    if (hangs) {
      finding.remedies = {{"Abort the transaction. This DISCARDS the records that it wrote to this partition",
                           found.ask("kafka-transactions.sh") +
                               fmt::format(" abort --topic {} --partition {} --start-offset {}",
                                           shell_word(name.first), name.second, open.start_offset)}};
      continue;
    }
    finding.evidence.push_back("The transaction times out, and its coordinator aborts it, at " +
                               kube::rfc3339(open.started_ms + open.timeout_ms));
    finding.remedies = {
        {"If the producer has stopped, restart it or abort the transaction now. Either DISCARDS the "
         "transaction's records",
         found.ask("kafka-transactions.sh") + " forceTerminateTransaction --transactionalId " +
             shell_word(open.id)}};
  }
}

void check_hot_partitions(Case& found) {
  for (const auto& [name, topic] : found.now.topics)
    if (!topic.is_internal && topic.partitions.size() >= 3) check_topic_spread(found, name, topic);
}

}  // namespace penstock::diagnosis
