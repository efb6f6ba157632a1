#include "broker/maintenance/replica_source.h"

#include <limits>
#include <utility>

#include <fmt/format.h>

#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"

namespace penstock::replication {

namespace {

using base::Errc;
using kafka::ErrorCode;

constexpr std::int32_t kBytesMax = 1 << 20;
constexpr std::int32_t kWaitMs = 500;
constexpr base::Duration kAnswerWait = base::seconds(30);  // A disk may have to be waited for.
constexpr base::Duration kSourceConnectWait = base::seconds(5);

Errc kind_of(ErrorCode error) {
  if (error == ErrorCode::kOffsetOutOfRange) return Errc::kOutOfRange;
  return error == ErrorCode::kKafkaStorageError ? Errc::kCorrupt : Errc::kUnavailable;
}

class PeerReplica final : public ReplicaSource {
 public:
  PeerReplica(aio::Reactor& reactor, ReplicaAddress address)
      : reactor_(reactor), address_(std::move(address)) {}

  aio::Task<base::Result<>> open(aio::Transport& transport) {
    kafka::ConnectionOptions options;
    options.client_id = "penstock-mender";
    // A batch comes whole, however large it is.
    options.response_bytes_max = std::numeric_limits<std::int32_t>::max();
    auto opened = co_await kafka::Connection::open(reactor_, transport, gate_,
                                                   {.host = address_.peer.host, .port = address_.peer.port},
                                                   options, reactor_.now() + kSourceConnectWait);
    if (!opened) co_return base::fail(opened.error());
    connection_ = std::move(*opened);
    co_return base::Result<>{};
  }

  aio::Task<base::Result<ReplicaRecords>> read(kafka::Offset from) override {
    const auto response = co_await connection_->call(request(from), reactor_.now() + kAnswerWait);
    if (!response) co_return base::fail(response.error());
    const bool is_one = response->responses.size() == 1 && response->responses[0].partitions.size() == 1;
    auto error = static_cast<ErrorCode>(response->error_code);
    if (is_one) error = static_cast<ErrorCode>(response->responses[0].partitions[0].error_code);
    if (error != ErrorCode::kNone || !is_one) {
      co_return base::fail(kind_of(error),
                           fmt::format("broker {} returned {}", address_.node, kafka::error_name(error)));
    }
    const auto& data = response->responses[0].partitions[0];
    co_return ReplicaRecords{.records = data.records.value_or(kafka::RecordsRef{}),
                             .high_watermark = kafka::Offset(data.high_watermark)};
  }

  aio::Task<> close() override {
    if (connection_) connection_->close(base::Error(Errc::kShuttingDown, "the repair has finished reading"));
    co_await gate_.close();
  }

 private:
  kafka::FetchRequest request(kafka::Offset from) const {
    kafka::FetchRequest request;
    request.max_wait_ms = kWaitMs;
    request.min_bytes = 1;
    request.max_bytes = kBytesMax;
    auto& topic = request.topics.emplace_back();
    topic.topic = address_.topic;
    topic.topic_id = address_.key.topic_id;
    auto& partition = topic.partitions.emplace_back();
    partition.partition = address_.key.partition.value();
    partition.fetch_offset = from.value();
    partition.partition_max_bytes = kBytesMax;
    return request;
  }

  aio::Reactor& reactor_;
  const ReplicaAddress address_;
  std::shared_ptr<kafka::Connection> connection_;
  aio::Gate gate_;
};

}  // namespace

aio::Task<base::Result<std::unique_ptr<ReplicaSource>>> open_replica(aio::Reactor& reactor,
                                                                     aio::Transport& transport,
                                                                     ReplicaAddress address) {
  auto replica = std::make_unique<PeerReplica>(reactor, std::move(address));
  const base::Result<> opened = co_await replica->open(transport);
  if (!opened) {
    co_await replica->close();
    co_return base::fail(opened.error());
  }
  co_return std::unique_ptr<ReplicaSource>(std::move(replica));
}

}  // namespace penstock::replication
