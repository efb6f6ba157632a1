// The connections of one mirror to its source. It sends only requests that read.
//
// Threads: one reactor. Lifetime: stop() before destruction.
// Bounds: Each call makes one attempt. There is one connection for each broker and channel, and a second one
// while its SASL session is renewed. Errors: kPermissionDenied means that TLS or SASL has failed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/mirror/context.h"
#include "kafka/client/link.h"
#include "kafka/client/session_renewer.h"
#include "kafka/error_codes.h"
#include "kafka/mirror/source_settings.h"

namespace penstock::mirror {

struct SourceLeader {
  kafka::NodeId broker = kafka::kNoNode;
  std::int32_t epoch = -1;
};

struct SourceTopic {
  kafka::ErrorCode error{};
  base::Uuid id{};
  bool is_internal = false;
  bool is_readable = true;
  std::int64_t replicas = 0;  // This is the lowest count of any partition, which ignores a reassignment.
  std::vector<SourceLeader> leaders{};  // The index is the partition.
};

struct SourceCluster {
  std::string id;
  std::vector<kafka::NodeId> brokers{};
  std::map<std::string, SourceTopic> topics{};
};

struct SourceOffsetQuery {
  std::string topic;
  std::int32_t partition = 0;
  SourceLeader leader{};
  std::int64_t offset = -1;  // This is the result. It stays negative after an error.
};

class SourceClient {
 public:
  using Opened = base::Result<std::shared_ptr<kafka::Connection>>;
  static constexpr base::Duration kTimeout = base::seconds(30);

  SourceClient(const BrokerContext& context, const std::string& mirror, SourceSettings settings);

  // Ends all calls. stop() does that too, and waits for the connections.
  void close();
  aio::Task<> stop();

  // Without names, it returns the topics that the user may describe. It tries one address after another.
  aio::Task<base::Result<SourceCluster>> describe(std::optional<std::vector<std::string>> topics,
                                                  bool checks_permissions);
  // Returns the first error of a connection, after it has queried the other leaders.
  aio::Task<base::Result<>> list_offsets(std::vector<SourceOffsetQuery>& queries, std::int64_t timestamp,
                                         bool is_committed = false);

  // A broker responds in order, so each loop that may wait has its own channel. Channel 0 is for the rest.
  aio::Task<Opened> connection(kafka::NodeId broker, int channel = 0);
  // REQUIRES: the channel has no call in progress.
  void disconnect(kafka::NodeId broker, int channel);
  template <typename Request>
  aio::Task<base::Result<typename Request::Response>> call(std::shared_ptr<kafka::Connection> over,
                                                           Request request,
                                                           std::int16_t highest = Request::kHighestVersion) {
    auto response = co_await over->call(std::move(request), reactor_.now() + kTimeout, highest);
    if (!response && response.error().code() == base::Errc::kTimedOut) over->abort(response.error());
    co_return response;
  }
  template <typename Request>
  aio::Task<base::Result<typename Request::Response>> call(kafka::NodeId broker, Request request) {
    CO_TRY_ASSIGN(auto over, co_await connection(broker));
    co_return co_await call(std::move(over), std::move(request));
  }
  // Returns the broker that last responded to describe(), or any if its ID is unknown.
  kafka::NodeId some_broker() const;

 private:
  aio::Task<Opened> connection_at(kafka::Endpoint endpoint, int channel);
  std::vector<kafka::Endpoint> candidates() const;
  void close_unused_links();

  aio::Reactor& reactor_;
  const std::string client_id_;
  const std::vector<kafka::Endpoint> bootstrap_;
  kafka::SecureTransport transport_;
  std::map<kafka::NodeId, kafka::Endpoint> brokers_;
  std::optional<kafka::Endpoint> responsive_;
  std::map<std::pair<kafka::Endpoint, int>, std::shared_ptr<kafka::Link>> links_;
  std::size_t rotation_ = 0;
  bool is_closed_ = false;
  aio::Gate gate_;
  kafka::SessionRenewer renewer_;
};

}  // namespace penstock::mirror
