// ClusterClient: a job's view of the cluster, with retries.
//
// Threads: one reactor. Lifetime: its parts outlive it, and it outlives its calls.
// Errors: kUnavailable and kTimedOut may pass. kInvalidArgument means that a broker rejected a request.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/aio/cancel.h"
#include "broker/metadata/image_source.h"
#include "broker/remote/backup/broker_calls.h"
#include "broker/remote/backup/cluster_state.h"

namespace penstock::backup {

inline constexpr std::int64_t kLatestOffset = -1;
inline constexpr std::int64_t kEarliestOffset = -2;
inline constexpr std::int32_t kBrokerTimeoutMs = 20'000;

struct TopicPartition {
  TopicPtr topic;
  std::int32_t index = 0;

  std::string name() const;
};
std::vector<TopicPartition> partitions_of(const std::vector<TopicPtr>& topics);

struct Leader {
  kafka::NodeId broker;
  std::int32_t epoch = 0;
};
// ERRORS: kUnavailable.
base::Result<Leader> find_leader(const metadata::MetadataImage& image, const TopicPartition& partition);

base::Result<> check_response(std::int16_t error_code, const std::optional<std::string>& message = {});
std::unexpected<base::Error> incomplete_response();

// A nullopt deletes the config.
using ConfigChanges = std::map<std::string, std::optional<std::string>>;

class ClusterClient {
 public:
  struct Parts {
    aio::Reactor& reactor;
    metadata::ImageSource& images;
    BrokerCalls& brokers;
    kafka::NodeId self;
    aio::CancelToken cancel{};
  };
  using Attempt = std::function<aio::Task<base::Result<>>()>;

  explicit ClusterClient(Parts parts) : parts_(std::move(parts)) {}

  aio::Reactor& reactor() const { return parts_.reactor; }
  kafka::NodeId self() const { return parts_.self; }
  metadata::ImagePtr image() const { return parts_.images.current(); }
  aio::Task<base::Result<>> pause(base::Duration time) const;

  template <typename Request>
  aio::Task<base::Result<typename Request::Response>> call(
      kafka::NodeId broker, Request request, base::Duration timeout = base::milliseconds(kBrokerTimeoutMs)) {
    metadata::Call<Request> call{std::move(request)};
    // The broker needs time to report its own timeout.
    CO_TRY(co_await parts_.brokers.send(broker, &call, timeout + base::seconds(1)));
    co_return std::move(call.response);
  }

  // Repeats the attempt for a minute while its error may pass. `what` starts the error's text.
  aio::Task<base::Result<>> retry(std::string what, Attempt attempt) const;
  // Waits until this broker's metadata shows a change that the controller has confirmed.
  aio::Task<base::Result<>> wait_for_image(
      std::string what, std::function<bool(const metadata::MetadataImage&)> is_shown) const;

  aio::Task<base::Result<>> alter_configs(metadata::Resource resource, ConfigChanges changes);
  // Alters the defaults of all brokers, and waits until this broker's metadata has them.
  aio::Task<base::Result<>> set_cluster_configs(ConfigChanges changes);

  // Makes one attempt, with the leaders and the leader epochs of `image`. The results are in the same order.
  aio::Task<base::Result<std::vector<std::int64_t>>> list_offsets(
      metadata::ImagePtr image, const std::vector<TopicPartition>& partitions, std::int64_t timestamp,
      base::Duration timeout);
  aio::Task<base::Result<std::int64_t>> list_offset(TopicPartition partition, std::int64_t timestamp);

 private:
  const Parts parts_;
};

}  // namespace penstock::backup
