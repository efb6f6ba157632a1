// The five actions of `kafka-topics`, over the admin client; their output is that of Kafka 4.3's tool.
//
// Threads: the client's reactor.
#pragma once

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/topics/topic_request.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

// Writes to stdout. ERRORS: what the broker said, in its words.
aio::Task<base::Result<>> execute(kafka::AdminClient& admin, TopicRequest request);

// ERRORS: kNotFound when names were asked for and none is there, unless if_exists.
aio::Task<base::Result<>> describe_topics(kafka::AdminClient& admin, TopicRequest request);

struct FoundTopic {
  std::string name;
  base::Uuid id;
  std::int32_t partition_count = 0;
};
// Sorted by name. ERRORS: kInvalidArgument for a bad expression; kNotFound as above.
aio::Task<base::Result<std::vector<FoundTopic>>> find_topics(kafka::AdminClient& admin, TopicRequest request);

// These write nothing. ERRORS: those of kafka::response_error().
// False when it is there already, and if_not_exists.
aio::Task<base::Result<bool>> create_topic(kafka::AdminClient& admin, TopicRequest request);
aio::Task<base::Result<>> grow_topics(kafka::AdminClient& admin, std::vector<FoundTopic> topics,
                                      TopicRequest request);
aio::Task<base::Result<>> delete_topics(kafka::AdminClient& admin, std::vector<FoundTopic> topics);

}  // namespace penstock::cli
