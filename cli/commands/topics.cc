#include <fmt/format.h>

#include "cli/client/session.h"
#include "cli/framework/command.h"
#include "cli/framework/output.h"
#include "cli/framework/verbs.h"
#include "cli/topics/topic_admin.h"
#include "cli/topics/topic_request.h"

namespace penstock::cli {

namespace {

constexpr std::string_view kFailed = "Error while executing topic command : {}\n";

aio::Task<int> topics_main(kafka::AdminClient& admin, TopicRequest request) {
  const auto done = co_await execute(admin, std::move(request));
  if (done) co_return 0;
  print_out(kFailed, done.error().what());
  co_return 1;
}

base::Result<int> run_topics(const Options& options) {
  const auto request = read_topic_request(options);
  if (!request && request.error().code() == base::Errc::kOutOfRange) {
    print_out(kFailed, request.error().what());
    return 1;
  }
  if (!request) return base::fail(request.error());
  TRY_ASSIGN(auto client, admin_options_of(options));
  return run_with_admin(std::move(client), [request = *request](kafka::AdminClient& admin) {
    return topics_main(admin, request);
  });
}

}  // namespace

extern const Command topics_command;
const Command topics_command = {
    .name = "topics",
    .tool_name = "kafka-topics",
    .summary = "Create, list, describe and delete topics, or add partitions.",
    .synopsis = "--create | --list | --describe | --alter | --delete  [options]",
    .details =
        "examples:\n"
        "  kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 1\n"
        "  kafka-topics.sh --describe --topic 'orders.*'",
    .options = topic_options(),
    .run = run_topics,
    .verbs = topic_verbs(),
};

}  // namespace penstock::cli
