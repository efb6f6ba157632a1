#include "cli/transactions/transaction_holders.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/client/detour.h"
#include "cli/framework/columns.h"
#include "cli/framework/command.h"
#include "cli/groups/reset_plan.h"
#include "cli/transactions/coordinator_sight.h"
#include "cli/view/group_state.h"
#include "operator/doctor/rules/words.h"
#include "operator/kube/object/rfc3339.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using diagnosis::span_text;
using kafka::AdminClient;

namespace {

constexpr std::string_view kOngoing = "Ongoing";
constexpr std::string_view kHanging = "Hanging";

std::string_view state_of(const Holder& holder) {
  if (holder.why_unknown) return "Unknown";
  return holder.transaction ? std::string_view(holder.transaction->state) : kHanging;
}

// Under its own name it knows no way to a KafkaCluster.
std::string topics_tool() {
  return detour_bootstrap() ? fmt::format("{} topics", program_name()) : "kafka-topics.sh";
}

std::string advice_on(const Holder& holder, const std::string& connection) {
  if (holder.why_unknown) {
    return fmt::format(
        "Unknown: no coordinator lists this transaction, but it may still commit, because {}\n"
        "Repeat the command as a user who may describe the cluster, all topics and all transactional IDs.\n",
        *holder.why_unknown);
  }
  if (!holder.transaction) {
    return fmt::format(
        "Hanging: no coordinator tracks this transaction, so it will never complete. To abort it and discard "
        "its records in this partition, run:\n"
        "  {} transactions abort --topic {} --partition {} --start-offset {}{}\n",
        program_name(), diagnosis::shell_word(holder.where.topic), holder.where.partition,
        holder.start_offset, connection);
  }
  const DescribedTransaction& transaction = *holder.transaction;
  if (transaction.state == kOngoing) {
    return fmt::format(
        "Ongoing: the producer is still running or has crashed. The coordinator will abort {} at {}, when "
        "the transaction times out.\n"
        "To abort it now and discard its records, restart the application with the same transactional.id, or "
        "run:\n"
        "  {} transactions forceTerminateTransaction --transactional-id {}{}\n",
        diagnosis::printable(transaction.transactional_id),
        kube::rfc3339(transaction.started_ms + transaction.timeout_ms), program_name(),
        diagnosis::shell_word(transaction.transactional_id), connection);
  }
  return fmt::format(
      "{}: the coordinator is completing the transaction and is waiting for the partition leaders. If this "
      "persists, run:\n"
      "  {} --describe --unavailable-partitions{}\n",
      transaction.state, topics_tool(), connection);
}

// Whether a transaction is open still. It was seen before its coordinator was asked, and may have ended
// between.
Task<Result<bool>> is_open(AdminClient& admin, OpenTransaction transaction) {
  const auto producers = co_await describe_producers(admin, transaction.where, {});
  if (!producers) {
    if (producers.error().code() == Errc::kNotFound) co_return false;  // Gone with its topic.
    co_return fail(producers.error());
  }
  co_return std::ranges::any_of(*producers, [&](const ActiveProducer& producer) {
    return producer.producer_id == transaction.producer.producer_id &&
           producer.current_txn_start_offset == transaction.producer.current_txn_start_offset;
  });
}

Task<Result<>> count_waiting(AdminClient& admin, std::vector<Holder>& holders) {
  std::set<TopicPartition> partitions;
  for (const Holder& holder : holders) partitions.insert(holder.where);
  const auto ends = co_await view::log_offsets(admin, std::move(partitions), kafka::kLatestTimestamp);
  if (!ends) co_return fail(ends.error());
  for (Holder& holder : holders) {
    const auto end = ends->find(holder.where);
    if (end != ends->end()) holder.waiting = std::max<std::int64_t>(end->second - holder.start_offset, 0);
  }
  co_return Result<>{};
}

}  // namespace

Task<Result<Holders>> find_holders(AdminClient& admin, std::int64_t longer_than_ms, std::int64_t now_ms,
                                   bool may_describe_cluster) {
  auto open = co_await open_transactions(admin, {});
  if (!open) co_return fail(open.error());
  const auto others = std::ranges::unique(open->found, {}, &OpenTransaction::where);
  open->found.erase(others.begin(), others.end());
  std::set<std::int64_t> producer_ids;
  for (const OpenTransaction& one : open->found) producer_ids.insert(one.producer.producer_id);
  const auto known = co_await coordinated(admin, producer_ids);
  if (!known) co_return fail(known.error());
  std::optional<std::string> why_hidden;
  if (!may_describe_cluster) {
    why_hidden = "this user may not describe the cluster.";
  } else if (known->size() < producer_ids.size()) {
    why_hidden = co_await why_transactions_may_be_hidden(admin);
  }

  Holders holders{{}, open->unanswered, 0, std::move(open->unreadable)};
  for (const OpenTransaction& one : open->found) {
    Holder holder{one.where,
                  one.producer.current_txn_start_offset,
                  0,
                  one.producer.last_timestamp,
                  one.producer.producer_id,
                  {}};
    if (is_coordinated(*known, one)) {
      holder.transaction = known->at(one.producer.producer_id);
      holder.since_ms = holder.transaction->started_ms;
    } else {
      const auto hangs = co_await is_open(admin, one);
      if (!hangs) co_return fail(hangs.error());
      if (!*hangs) continue;
      if (!known->contains(holder.producer_id)) holder.why_unknown = why_hidden;
    }
    if (holder.transaction && now_ms - holder.since_ms <= longer_than_ms) {
      ++holders.younger;
      continue;
    }
    holders.found.push_back(std::move(holder));
  }
  const auto counted = co_await count_waiting(admin, holders.found);
  if (!counted) co_return fail(counted.error());
  co_return holders;
}

std::string holders_text(Holders holders, std::int64_t now_ms, const std::string& connection) {
  std::string text;
  if (holders.unanswered > 0) {
    text = fmt::format(
        "Skipped {} partition(s) without an available leader. To list them, run:\n"
        "  {} --describe --unavailable-partitions{}\n"
        "\n",
        holders.unanswered, topics_tool(), connection);
  }
  if (!holders.unreadable.empty()) {
    text += fmt::format("The state of these topics is unknown, because this user may not read them: {}\n\n",
                        diagnosis::some_of({holders.unreadable.begin(), holders.unreadable.end()}));
    if (holders.found.empty())
      return text + "No long-running transaction is blocking read_committed consumers in the other topics.\n";
  }
  if (holders.found.empty() && holders.younger > 0)
    return text + fmt::format(
                      "No long-running transaction is blocking read_committed consumers. Recently started "
                      "transactions are open in {} partition{}.\n",
                      holders.younger, holders.younger == 1 ? "" : "s");
  if (holders.found.empty()) return text + "No transaction is blocking read_committed consumers.\n";
  std::ranges::sort(holders.found, {}, [](const Holder& one) { return std::pair(one.since_ms, one.where); });
  text += fmt::format(
      "Open transactions are blocking read_committed consumers in {} partition{}:\n"
      "\n",
      holders.found.size(), holders.found.size() == 1 ? "" : "s");
  Columns columns(
      {"PARTITION", "AT OFFSET", "RECORDS", "SINCE", "FOR", "PRODUCER ID", "TRANSACTIONAL ID", "STATE"});
  for (const Holder& one : holders.found) {
    columns.add({one.where.to_string(), std::to_string(one.start_offset), std::to_string(one.waiting),
                 kube::rfc3339(one.since_ms), span_text(now_ms - one.since_ms),
                 std::to_string(one.producer_id), one.transaction ? one.transaction->transactional_id : "",
                 std::string(state_of(one))});
  }
  text += columns.text();
  // One of each kind; the others go likewise.
  std::set<std::string_view> explained;
  for (const Holder& one : holders.found) {
    if (explained.insert(state_of(one)).second) text += "\n" + advice_on(one, connection);
  }
  return text;
}

}  // namespace penstock::cli
