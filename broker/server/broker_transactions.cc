// The coordinator of transactions, and what carries its questions and markers to other brokers.
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "broker/handlers/write_markers.h"
#include "broker/server/broker_parts.h"

namespace penstock::server {

namespace {

// What coordinators and leaders ask each other; they ask again.
constexpr base::Duration kCallMax = base::seconds(5);

}  // namespace

std::unique_ptr<BrokerLinks> Broker::Parts::make_links(std::string_view purpose) {
  return std::make_unique<BrokerLinks>(
      BrokerLinks::Parts{.reactor = *environment->lanes().front(),
                         .transport = *transports.front(),
                         .images = metadata->images(),
                         .listener = inter_broker_listener(server),
                         .client_id = fmt::format("broker-{}-{}", metadata_config.node_id(), purpose)});
}

void Broker::Parts::open_transactions() {
  aio::Reactor& lane = *environment->lanes().front();
  const kafka::NodeId self(metadata_config.node_id());
  // A connection's answers come in order, and no producer is to wait for another's slow markers.
  marker_links = make_links("markers");
  verifier_links = make_links("transactions");
  markers = std::make_unique<TransactionMarkers>(TransactionMarkers::Parts{
      .reactor = lane,
      .images = metadata->images(),
      .self = self,
      .write = [this](
                   kafka::NodeId node,
                   kafka::WriteTxnMarkersRequest request) { return write_markers(node, std::move(request)); },
      .report =
          [this, &lane](coordinator::MarkersWritten written) {
            return transactions->ask(lane, coordinator::Caller{}, std::move(written));
          }});
  transactions = std::make_unique<coordinator::TransactionCoordinators>(
      transaction_config, environment->random(), *markers, transaction_version);
  verifier = std::make_unique<CoordinatorVerifier>(
      CoordinatorVerifier::Parts{.reactor = lane,
                                 .images = metadata->images(),
                                 .transactions = *transactions,
                                 .self = self,
                                 .ask = [this](kafka::NodeId node, kafka::AddPartitionsToTxnRequest request) {
                                   return verifier_links->call(node, std::move(request), kCallMax);
                                 }});
  replicas->set_transaction_verifier(verifier.get());
}

aio::Task<base::Result<kafka::WriteTxnMarkersResponse>> Broker::Parts::write_markers(
    kafka::NodeId node, kafka::WriteTxnMarkersRequest request) {
  if (node.value() != metadata_config.node_id())
    co_return co_await marker_links->call(node, std::move(request), kCallMax);
  co_return co_await handlers::write_markers(services, *environment->lanes().front(), std::move(request));
}

aio::Task<bool> Broker::Parts::stop_transactions() {
  markers->begin_stop();
  co_await marker_links->stop();
  co_await verifier_links->stop();
  co_await markers->stop();
  co_await verifier->stop();
  co_return true;
}

}  // namespace penstock::server
