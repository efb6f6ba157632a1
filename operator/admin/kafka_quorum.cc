// The calls of KafkaTopicAdmin about the metadata quorum.
#include "base/uuid.h"
#include "kafka/client/messages.h"
#include "kafka/error_codes.h"
#include "kafka/messages/remove_raft_voter_request.h"
#include "kafka/messages/remove_raft_voter_response.h"
#include "operator/admin/kafka_answers.h"
#include "operator/admin/kafka_topic_admin.h"

namespace penstock::reconcile {

using base::Result;

aio::Task<Result<QuorumState>> KafkaTopicAdmin::describe_quorum() {
  CO_TRY_ASSIGN(const auto response, co_await client_.describe_quorum(view::quorum_request()));
  CO_TRY_ASSIGN(const view::Quorum quorum, view::to_quorum(response));
  QuorumState state{quorum.leader, quorum.high_watermark};
  for (const view::QuorumNode& node : quorum.nodes)
    (node.is_voter ? state.voters : state.observers)
        .push_back({node.id, node.directory.to_string(), node.end_offset});
  co_return state;
}

aio::Task<Result<>> KafkaTopicAdmin::remove_voter(QuorumReplica voter) {
  kafka::RemoveRaftVoterRequest request;
  request.cluster_id = std::nullopt;
  request.voter_id = voter.id;
  CO_TRY_ASSIGN(request.voter_directory_id, base::Uuid::parse(voter.directory));
  CO_TRY_ASSIGN(const auto response, co_await client_.remove_raft_voter(std::move(request)));
  if (response.error_code == kafka::to_wire(kafka::ErrorCode::kVoterNotFound)) co_return Result<>();
  co_return check_answer(response.error_code, response.error_message);
}

}  // namespace penstock::reconcile
