// One look at a cluster: the connections that it has, and the facts that it fills in. Only this module's .cc
// files include it; each subject has a file.
//
// Threads: one reactor. Lifetime: until take() has ended; what it is given outlives it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/aio/gate.h"
#include "kafka/client/connection.h"
#include "kafka/groups/group_reader.h"
#include "kafka/messages/describe_log_dirs_response.h"
#include "operator/doctor/collect/examiner.h"

namespace penstock::examination {

class Look {
 public:
  Look(aio::Reactor& reactor, aio::Transport& kafka, aio::Transport& plain, const Options& options)
      : reactor_(reactor), kafka_(kafka), plain_(plain), options_(options) {}

  aio::Task<diagnosis::Facts> take(Target target, const diagnosis::Facts& last, aio::CancelToken cancel);

 private:
  using Link = std::shared_ptr<kafka::Connection>;
  using Tasks = std::vector<aio::Task<>>;
  struct Node {
    kafka::Endpoint endpoint;
    Link link;                              // Null unless it answers.
    std::vector<kafka::Endpoint> monitors;  // Where its metrics may be; the one alone that has answered.
    std::map<diagnosis::PartitionName, std::int64_t> moving_bytes;  // Of its replicas that are being moved.
  };
  // Without a connection when there is none; `contact` says why.
  aio::Task<> connect(kafka::Endpoint endpoint, Link& link, diagnosis::Contact& contact);
  static aio::Task<> all(Tasks tasks);
  // For each broker that answers, at the same time.
  aio::Task<> ask_each(aio::Task<> (Look::*ask)(std::int32_t id));
  void close_all();

  // None when it failed or was refused; `what` is then noted as not looked at.
  template <typename Request>
  aio::Task<std::optional<typename Request::Response>> ask(Link link, Request request, std::string what,
                                                           std::int16_t highest = Request::kHighestVersion) {
    auto answer = co_await link->call(std::move(request), deadline(), highest);
    if (!answer) {
      miss(what, *link, answer.error());
      co_return std::nullopt;
    }
    if constexpr (requires { answer->error_code; }) {
      if (is_refused(what, answer->error_code)) co_return std::nullopt;
    }
    co_return std::move(*answer);
  }
  // The first reason for each `what` is kept.
  void miss(const std::string& what, std::string why);
  void miss(const std::string& what, kafka::Connection& link, const base::Error& error);
  bool is_refused(const std::string& what, std::int16_t error_code);
  base::MonoTime deadline() const { return reactor_.now() + options_.timeout; }

  // look_brokers.cc
  aio::Task<> reach(std::vector<kafka::Endpoint> bootstrap);
  aio::Task<> list_brokers();
  aio::Task<> meet_brokers();
  aio::Task<> meet_broker(std::int32_t id);
  aio::Task<> read_broker_configs(std::int32_t id);
  aio::Task<> ask_quorum(kafka::Endpoint endpoint);
  aio::Task<> read_metrics();
  aio::Task<> read_metrics_of(std::int32_t id);
  aio::Task<base::Result<std::string>> scrape(kafka::Endpoint monitor, std::string part);
  // look_topics.cc
  aio::Task<> list_topics();
  aio::Task<> read_topic_configs();
  aio::Task<> list_moves();
  aio::Task<> read_disks(std::int32_t id);
  void sum_inflows();
  aio::Task<> read_offsets(std::int32_t id);
  diagnosis::PartitionFacts* partition(const std::string& topic, std::int32_t index);
  // look_traffic.cc
  void take_traffic(std::int32_t id, kafka::DescribeLogDirsResponse::BrokerTraffic report);
  void sum_traffic();
  // look_groups.cc
  aio::Task<> read_groups(std::int32_t id);
  void take_offsets(const view::GroupReply<view::CommittedOffsets>& reply);
  aio::Task<> read_group_batch(Link link, diagnosis::GroupFacts::Type type, std::vector<std::string> ids);
  aio::Task<> read_lag_ages();
  // look_transactions.cc
  aio::Task<> read_producers(std::int32_t id);
  aio::Task<> read_transactions(std::int32_t id);

  aio::Reactor& reactor_;
  aio::Transport& kafka_;
  aio::Transport& plain_;
  const Options& options_;
  diagnosis::Facts facts_;
  Link guide_;  // Who is asked about the cluster as a whole: one that reaches the controller, if any does.
  std::map<std::int32_t, Node> nodes_;
  std::vector<Link> links_;
  view::ClusterTraffic traffic_;  // It has the partitions' histories until sum_traffic().
  bool is_over_ = false;
  bool has_all_coordinators_ = true;
  aio::Gate gate_;
};

}  // namespace penstock::examination
