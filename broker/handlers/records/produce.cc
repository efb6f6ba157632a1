// Produce: appends batches; answered as acks asks (KIP-98 sequences, KIP-516 topic ids, KIP-951 leader
// hints).
//
// Records are not copied: they lie in the connection's receive buffer, are patched there and appended from
// it.
#include <algorithm>

#include "base/metrics.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/handlers/access.h"
#include "broker/handlers/backup_guards.h"
#include "broker/handlers/configs/job_state.h"
#include "broker/handlers/logger.h"
#include "broker/handlers/records/partition_lookup.h"
#include "broker/handlers/records/record_traffic.h"
#include "broker/handlers/records/refresh_prompts.h"
#include "broker/handlers/records/replica_waits.h"
#include "broker/handlers/records/topic_tally.h"
#include "broker/handlers/topic_view.h"
#include "broker/metadata/image_source.h"
#include "broker/replication/common_owner.h"
#include "broker/replication/replica_manager.h"
#include "broker/replication/restored_append.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"
#include "kafka/record_batch.h"

namespace penstock::handlers {

namespace {

using kafka::ErrorCode;
using kafka::ProduceRequest;
using kafka::ProduceResponse;
using replication::AppendOutcome;
using security::Operation;
using PartitionResponse = ProduceResponse::PartitionProduceResponse;

base::CounterArray produce_errors("penstock_produce_errors_total",
                                  "Partition-level errors in Produce responses.", "error",
                                  [](std::size_t code) {
                                    return kafka::error_name(static_cast<ErrorCode>(code));
                                  });
constexpr std::int16_t kFirstProduceWithTopicIds = 13;
// The one client that may write to internal topics, as in Kafka.
constexpr std::string_view kAdminClient = "__admin_client";

bool has_transactional_records(const ProduceRequest& request) {
  return std::ranges::any_of(request.topic_data, [](const auto& topic) {
    return std::ranges::any_of(topic.partition_data, [](const auto& partition) {
      return partition.records && kafka::is_transactional(partition.records->bytes);
    });
  });
}

bool has_only_idempotent_batches(const ProduceRequest& request) {
  return std::ranges::all_of(request.topic_data, [](const auto& topic) {
    return std::ranges::all_of(topic.partition_data, [](const auto& partition) {
      if (!partition.records) return false;
      const auto batch = kafka::RecordBatchView::parse_header(partition.records->bytes);
      return batch && batch->has_producer_id();
    });
  });
}

// Returns the job that sent a restored append, or nothing for a producer's request.
std::string_view owner_of(const ProduceRequest& request) {
  if (!request.transactional_id || request.topic_data.empty() || request.topic_data[0].partition_data.empty())
    return {};
  const auto& records = request.topic_data[0].partition_data[0].records;
  const std::string_view id = *request.transactional_id;
  return records && replication::is_restored_append(id, records->bytes) ? id : std::string_view();
}

class Produce {
 public:
  Produce(RequestContext& context, ProduceRequest request)
      : context_(context), request_(std::move(request)), image_(context.services.images->current()) {}

  aio::Task<Reply> run() {
    if (request_.acks != 0 && RefreshPrompts::is_due(context_)) {
      // Without sequence numbers, only a disconnect keeps the next batch from overtaking the rejected one.
      const bool closes = !has_only_idempotent_batches(request_);
      prompts_refresh_ = RefreshPrompts::take(context_, closes);
      if (prompts_refresh_ && closes) co_return refuse_and_disconnect();
    }
    if (!is_transaction_allowed()) {
      refuse_all(ErrorCode::kTransactionalIdAuthorizationFailed);
    } else if (!owner_.empty() && !has_cluster_right(context_, Operation::kClusterAction)) {
      refuse_all(ErrorCode::kClusterAuthorizationFailed);
    } else if (request_.acks < -1 || request_.acks > 1) {
      refuse_all(ErrorCode::kInvalidRequiredAcks);
    } else if (prepare(); has_several_producers_) {
      response_ = {};
      refuse_all(ErrorCode::kInvalidProducerIdMapping);
    } else {
      context_.partition_lane = replication::common_owner(*context_.services.replicas, batch_.items);
      // The first write of a connection may wait in a marked partition before any response can say so.
      if (context_.spared_until != nullptr && !*context_.spared_until)
        *context_.spared_until = base::MonoTime::max();
      co_await ReplicaWaits::wait(context_.services.replica_waits, context_.reactor, *image_, batch_.items,
                                  batch_.client);
      const std::vector<AppendOutcome> outcomes =
          co_await context_.services.replicas->produce(context_.reactor, std::move(batch_));
      for (std::size_t i = 0; i < outcomes.size(); ++i) fill(rows_[i], outcomes[i]);
      if (context_.spared_until != nullptr) spare_if_marked(outcomes, **context_.spared_until);
    }
    count_errors();
    co_return reply();
  }

 private:
  // Where the outcome of an item goes.
  struct Row {
    std::size_t topic;
    std::size_t partition;
    std::int32_t leader_id;
    std::int32_t leader_epoch;
    base::Uuid topic_id;
    std::size_t bytes;
  };

  // The batches themselves say whether they are transactional: the request need not name the id
  // (CVE-2018-17196).
  bool is_transaction_allowed() const {
    if (!has_transactional_records(request_)) return true;
    return request_.transactional_id &&
           may(context_, Operation::kWrite, security::ResourceKind::kTransactionalId,
               *request_.transactional_id);
  }

  void spare_if_marked(const std::vector<AppendOutcome>& outcomes, base::MonoTime& until) const {
    if (std::ranges::any_of(outcomes, &AppendOutcome::is_marked)) {
      until = context_.reactor.now() + replication::MarkedPartitions::kLifetime;
    } else if (until == base::MonoTime::max()) {
      until = base::MonoTime::min();
    }
  }

  Reply refuse_and_disconnect() {
    refuse_all(ErrorCode::kNotLeaderOrFollower);
    count_errors();
    Reply prompt = reply();
    prompt.is_last = true;
    return prompt;
  }

  void prepare() {
    batch_.acks = request_.acks;
    batch_.is_retry_wanted = prompts_refresh_;
    batch_.may_gather = !context_.is_timed;
    batch_.produce_version = context_.api_version;
    batch_.timeout = base::milliseconds(std::max(request_.timeout_ms, 0));
    // Goes with the last append: who waits for followers keeps no receive buffer.
    batch_.owner = std::move(context_.frame);
    // Requests of one connection come from one client, and have to stay in order.
    batch_.client = std::hash<std::string>()(context_.client_host) * 31 +
                    std::hash<std::optional<std::string>>()(context_.client_id);
    response_.responses.reserve(request_.topic_data.size());
    for (const ProduceRequest::TopicProduceData& topic : request_.topic_data) prepare_topic(topic);
  }

  void prepare_topic(const ProduceRequest::TopicProduceData& data) {
    const bool is_by_id = context_.api_version >= kFirstProduceWithTopicIds;
    const TopicLookup topic = look_up_topic(*image_, data.name, data.topic_id, is_by_id);
    const std::string_view name = topic.topic ? std::string_view(topic.topic->name) : data.name;
    ErrorCode error = topic.error;
    // What may not be written is not told apart from what is not there.
    if (!is_by_id || topic.topic) {
      if (!may_on_topic(context_, Operation::kWrite, name)) {
        error = ErrorCode::kTopicAuthorizationFailed;
      } else if (error == ErrorCode::kNone && coordinator::is_internal_topic(name) &&
                 context_.client_id != kAdminClient) {
        error = ErrorCode::kInvalidTopicException;
      } else if (error == ErrorCode::kNone && owner_.empty() && is_restoring(context_.services) &&
                 name != coordinator::kRemoteMetadataTopic) {
        // A client whose ID looks like a broker's gets here. Its records would take restored offsets.
        error = ErrorCode::kNotLeaderOrFollower;
      }
    }
    auto& response = response_.responses.emplace_back();
    response.name = data.name;
    response.topic_id = data.topic_id;
    response.partition_responses.reserve(data.partition_data.size());
    for (const ProduceRequest::PartitionProduceData& partition : data.partition_data) {
      PartitionResponse& row = add_row(response, partition.index);
      if (error != ErrorCode::kNone) {
        row.error_code = kafka::to_wire(error);
      } else {
        prepare_partition(*topic.topic, partition, row);
      }
    }
  }

  void prepare_partition(const metadata::Topic& topic, const ProduceRequest::PartitionProduceData& data,
                         PartitionResponse& row) {
    const PartitionLookup found = look_up_partition(topic, data.index, context_.services.node_id);
    if (found.error != ErrorCode::kNone) {
      refuse(row, found.error, found.leader_id, found.leader_epoch);
      return;
    }
    const base::ByteSpan records = data.records ? data.records->bytes : base::ByteSpan();
    // The receive buffer is ours, and nobody else reads these bytes: patching them saves a copy.
    auto* bytes = const_cast<std::uint8_t*>(records.data());
    batch_.items.push_back({.key = found.key, .records = {bytes, records.size()}, .owner = owner_});
    if (kafka::is_transactional(records)) note_transaction(records);
    rows_.push_back({.topic = response_.responses.size() - 1,
                     .partition = response_.responses.back().partition_responses.size() - 1,
                     .leader_id = found.leader_id,
                     .leader_epoch = found.leader_epoch,
                     .topic_id = topic.id,
                     .bytes = records.size()});
  }

  void note_transaction(base::ByteSpan records) {
    const auto batch = kafka::RecordBatchView::parse_header(records);
    if (!batch || !batch->has_producer_id()) return;  // Refused when it is appended.
    if (batch_.transaction) {
      has_several_producers_ |= batch_.transaction->producer_id != batch->producer_id() ||
                                batch_.transaction->producer_epoch != batch->producer_epoch();
      return;
    }
    batch_.transaction = std::make_shared<const replication::ProducingTransaction>(
        replication::ProducingTransaction{.transactional_id = *request_.transactional_id,
                                          .producer_id = batch->producer_id(),
                                          .producer_epoch = batch->producer_epoch()});
  }

  static PartitionResponse& add_row(ProduceResponse::TopicProduceResponse& topic, std::int32_t index) {
    PartitionResponse& row = topic.partition_responses.emplace_back();
    row.index = index;
    row.base_offset = -1;
    return row;
  }

  void refuse(PartitionResponse& row, ErrorCode error, std::int32_t leader_id, std::int32_t leader_epoch) {
    row.error_code = kafka::to_wire(error);
    // A leader hint could take the place of the client's metadata request.
    if (context_.api_version < 10 || !tells_leader(error) || prompts_refresh_) return;
    row.current_leader = {.leader_id = leader_id, .leader_epoch = leader_epoch};
    add_endpoint(context_, *image_, leader_id, response_.node_endpoints);
  }

  void refuse_all(ErrorCode error) {
    for (const ProduceRequest::TopicProduceData& data : request_.topic_data) {
      auto& topic = response_.responses.emplace_back();
      topic.name = data.name;
      topic.topic_id = data.topic_id;
      for (const auto& partition : data.partition_data) {
        add_row(topic, partition.index).error_code = kafka::to_wire(error);
      }
    }
  }

  void count_errors() const {
    for (const auto& topic : response_.responses) {
      for (const PartitionResponse& row : topic.partition_responses) {
        if (row.error_code == 0) continue;
        produce_errors.add(static_cast<std::size_t>(row.error_code));
        if (context_.trace != nullptr) context_.trace->note_error(static_cast<ErrorCode>(row.error_code));
      }
    }
  }

  void fill(const Row& where, const AppendOutcome& outcome) {
    if (context_.tally != nullptr) {
      TopicTraffic& traffic = context_.tally->of(where.topic_id);
      traffic.count_produce(outcome.error, where.bytes,
                            outcome.end_offset.value() - outcome.base_offset.value());
      traffic.acks_one_produces += outcome.is_acks_one_replicated ? 1 : 0;
    }
    PartitionResponse& row = response_.responses[where.topic].partition_responses[where.partition];
    if (outcome.end_offset > outcome.base_offset)
      count_written(context_, {where.topic_id, kafka::PartitionId(row.index)}, where.bytes);
    row.base_offset = outcome.base_offset.value();
    row.log_append_time_ms = outcome.log_append_time_ms;
    row.log_start_offset = outcome.log_start_offset.value();
    if (outcome.is_ok()) return;
    // The partition gets a new image after this handler does, so it may still be read-only for a moment.
    if (outcome.error == ErrorCode::kPolicyViolation &&
        !is_read_only(*image_, image_->topic(where.topic_id)->name))
      return refuse(row, ErrorCode::kNotLeaderOrFollower, where.leader_id, where.leader_epoch);
    refuse(row, outcome.error, where.leader_id, where.leader_epoch);
    if (!outcome.message.empty()) row.error_message = outcome.message;
    row.record_errors.reserve(outcome.record_errors.size());
    for (const kafka::RecordError& error : outcome.record_errors) {
      row.record_errors.push_back(
          {.batch_index = error.batch_index, .batch_index_error_message = error.message});
    }
  }

  // Since version 13 a request has only the topic ID, which is logged if the topic is unknown.
  std::string name_for_log(const ProduceResponse::TopicProduceResponse& topic) const {
    if (context_.api_version < kFirstProduceWithTopicIds) return std::string(topic.name);
    const auto known = image_->topic(topic.topic_id);
    return known ? known->name : topic.topic_id.to_string();
  }

  Reply reply() const {
    if (request_.acks != 0) return reply_with(context_, response_);
    for (const auto& topic : response_.responses) {
      for (const PartitionResponse& row : topic.partition_responses) {
        if (row.error_code == 0) continue;
        // There is no answer to put the error in; the producer learns of it by the end of the connection.
        log.info("Closing connection due to error during produce request with acks=0 from {} to {}-{}: {}",
                 context_.client_host, name_for_log(topic), row.index,
                 kafka::error_name(static_cast<ErrorCode>(row.error_code)));
        return closing_reply();
      }
    }
    return silent_reply();
  }

  RequestContext& context_;
  const ProduceRequest request_;
  const metadata::ImagePtr image_;
  const std::string_view owner_ = owner_of(request_);
  ProduceResponse response_;
  replication::ProduceBatch batch_;
  std::vector<Row> rows_;  // One per item of the batch.
  bool prompts_refresh_ = false;
  bool has_several_producers_ = false;
};

aio::Task<Reply> handle_produce(RequestContext& context, base::ByteSpan body) {
  base::ByteReader reader(body);
  auto request = kafka::decode<ProduceRequest>(reader, context.api_version);
  if (!request) co_return malformed_reply(context, request.error());
  Produce produce(context, std::move(*request));
  co_return co_await produce.run();
}

}  // namespace

extern const Handler produce_handler{.key = kafka::ApiKey::kProduce,
                                     .lowest_version = ProduceRequest::kLowestVersion,
                                     .highest_version = ProduceRequest::kHighestVersion,
                                     .is_pipelined = true,
                                     .handle = &handle_produce};

}  // namespace penstock::handlers
