// bench-floor is one node of the floor: the least work that serves bench-load's traffic on one topic.
//
// Its one thread receives a request, writes its batch and sends the response. All requests that are ready
// share one epoll wait, and one fdatasync per partition. Followers pull with Fetch, and a batch is
// acknowledged when all of them have fetched past it. No fetch returns only to report the high watermark. The
// floor has no validation, producer state, index files, metrics, metadata log or recovery, and serves only
// bench-load.
#include <sys/epoll.h>
#include <sys/socket.h>

#include <csignal>
#include <list>

#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/metadata_response.h"
#include "tests/bench/native/client.h"
#include "tests/bench/native/floor_log.h"

namespace penstock::bench {
namespace {

constexpr Option kFloorOptions[] = {
    {"--ports", "9092", "The ports of all nodes on 127.0.0.1, separated by commas."},
    {"--node", "0",
     "Position of this node in --ports. It leads partition P if P modulo the node count equals it."},
    {"--partitions", "6", "Partitions of the topic. Every node has a replica of each."},
    {"--directory", ".", "An empty directory for the logs."},
    {"--fetch-wait-ms", "0", "Answer all waiting fetches at this interval, or never if it is 0."},
    {"--fsync", "0", "1 syncs a batch before it is acknowledged. It needs a single node."},
    {"--tls-pem", "", "Use TLS with the key and certificate in this file."},
    {"--tls-ca", "",
     "With --tls-pem, trust the other nodes if the CA in this file has signed their certificates."},
};
constexpr std::size_t kTopicIdBytes = 16;

struct FloorPartition {
  FloorLog log;
  std::vector<std::int64_t> replica_offsets;  // A leader tracks them by node.
  std::int64_t high_watermark = 0;
};

struct PendingAck {
  std::int32_t correlation_id;
  std::int32_t partition;
  std::int64_t base_offset;
};

struct FloorPeer {
  std::optional<Connection> connection;
  std::deque<PendingAck> acks;
  std::optional<kafka::FetchRequest> fetch;
  std::int32_t fetch_correlation_id = 0;
};

class Floor {
 public:
  explicit Floor(const Options& options)
      : ports_(options.integers("--ports")),
        nodes_(static_cast<int>(ports_.size())),
        node_(options.integer("--node", 0, nodes_ - 1)),
        syncs_(options.integer("--fsync", 0, 1) == 1),
        fetch_wait_ns_(options.integer("--fetch-wait-ms", 0) * kSecondNs / 1000),
        tls_(tls_server_context(options.text("--tls-pem"))),
        follower_tls_(tls_client_context(options.text("--tls-ca"), "")) {
    if (nodes_ > 1 && syncs_) fail("--fsync needs a single node");
    if ((tls_ == nullptr) != (follower_tls_ == nullptr)) fail("--tls-pem and --tls-ca need each other");
    for (int i = 0; i < options.integer("--partitions", nodes_, 100'000); ++i) {
      partitions_.push_back({FloorLog(fmt::format("{}/{}.log", options.text("--directory"), i)),
                             std::vector<std::int64_t>(ports_.size())});
    }
  }

  [[noreturn]] void run() {
    const int listener = listen_on_loopback(ports_[node_]);
    EventLoop::Handler on_connection = [&](std::uint32_t) { accept_peer(listener); };
    loop_.watch(EPOLL_CTL_ADD, listener, EPOLLIN, &on_connection);
    for (int leader = 0; leader < nodes_; ++leader) {
      if (leader == node_) continue;
      follow(leaders_.emplace_back(loop_, Address{"127.0.0.1", ports_[leader]}, follower_tls_.get()), leader);
    }
    for (std::int64_t expiry_ns = fetch_wait_ns_ > 0 ? 0 : kNever;;) {
      loop_.run_once(expiry_ns);
      if (expiry_ns != kNever && now_ns() >= expiry_ns) {
        expiry_ns = (now_ns() / fetch_wait_ns_ + 1) * fetch_wait_ns_;
        expire_fetches();
      }
      respond_to_peers();
      // The batches that were appended share one sync, and their producers need not wait for other
      // partitions.
      for (; !unsynced_.empty(); unsynced_.pop_front()) {
        FloorPartition& partition = partitions_[unsynced_.front()];
        partition.log.sync();
        set_replica_offset(partition, node_, partition.log.end_offset());
        respond_to_peers();
      }
    }
  }

 private:
  void accept_peer(int listener) {
    const int socket = accept(listener, nullptr, nullptr);
    if (socket < 0) fail_system_call("accept a connection");
    FloorPeer& peer = peers_.emplace_back();
    peer.connection.emplace(loop_, socket, Connection::Side::kServer, tls_.get(),
                            [this, &peer](std::span<std::uint8_t> frame) { on_request(peer, frame); });
  }

  void follow(Client& client, int leader) {
    kafka::FetchRequest request{.replica_state = {.replica_id = node_}, .topics = {{}}};
    for (int i = leader; i < std::ssize(partitions_); i += nodes_) {
      request.topics[0].partitions.push_back(
          {.partition = i, .fetch_offset = partitions_[i].log.end_offset(), .partition_max_bytes = 1 << 20});
    }
    client.send(request, [this, &client, leader](const kafka::FetchResponse& response) {
      for (const auto& fetched : response.responses.at(0).partitions) {
        partitions_.at(fetched.partition_index).log.append(fetched.records->bytes);
      }
      follow(client, leader);
    });
  }

  static void set_replica_offset(FloorPartition& partition, int node, std::int64_t offset) {
    partition.replica_offsets.at(node) = offset;
    partition.high_watermark = std::ranges::min(partition.replica_offsets);
  }

  void on_request(FloorPeer& peer, std::span<std::uint8_t> frame) {
    base::ByteReader reader(frame);
    const auto key = static_cast<kafka::ApiKey>(reader.read_int16());
    if (reader.read_int16() != version_of(key)) fail("Received a request that is not from bench-load");
    const std::int32_t correlation_id = reader.read_int32();
    reader.skip(reader.read_uint16() + 1);  // It skips the client ID and the count of tagged fields.
    switch (key) {
      case kafka::ApiKey::kProduce:
        return on_produce(peer, correlation_id, frame, reader);
      case kafka::ApiKey::kFetch:
        return on_fetch(peer, correlation_id, reader);
      case kafka::ApiKey::kMetadata:
        return respond(peer, correlation_id, metadata());
      case kafka::ApiKey::kListOffsets:
        return respond(peer, correlation_id, list_offsets(reader));
      case kafka::ApiKey::kInitProducerId:
        return respond(peer, correlation_id, kafka::InitProducerIdResponse{.producer_id = 0});
      default:
        fail("Received a request that the floor does not support, such as one for transactions");
    }
  }

  // Produce bypasses the codec in both directions, so that the floor of small requests is only system calls.
  void on_produce(FloorPeer& peer, std::int32_t correlation_id, std::span<std::uint8_t> frame,
                  base::ByteReader& reader) {
    // It skips a null transactional ID, acks, the timeout, the topic count, the topic ID and the partition
    // count.
    reader.skip(1 + 2 + 4 + 1 + kTopicIdBytes + 1);
    const std::int32_t index = reader.read_int32();
    const std::size_t size = reader.read_unsigned_varint() - 1;
    if (size < kafka::kBatchHeaderBytes || size > reader.remaining())
      fail("Received a malformed Produce request");
    const std::span<std::uint8_t> batch = frame.subspan(reader.position(), size);
    FloorPartition& partition = partitions_.at(index);
    const std::int64_t base_offset = partition.log.end_offset();
    base::store_be(batch.data(), base_offset);
    partition.log.append(batch);
    peer.acks.push_back({correlation_id, index, base_offset});
    if (!syncs_) return set_replica_offset(partition, node_, partition.log.end_offset());
    if (partition.high_watermark == base_offset) unsynced_.push_back(index);
  }

  void acknowledge(FloorPeer& peer, const PendingAck& ack) {
    write_header(ack.correlation_id);
    writer_.write_uint8(2);  // A compact array of one topic follows.
    writer_.bytes().resize(writer_.size() + kTopicIdBytes);
    writer_.write_uint8(2);
    writer_.write_int32(ack.partition);
    writer_.write_int16(0);
    writer_.write_int64(ack.base_offset);
    writer_.write_int64(-1);  // This is the log append time.
    writer_.write_int64(0);   // This is the log start offset.
    // The rest is no record errors, a null message, no throttle time and no tagged fields.
    constexpr std::uint8_t kRest[] = {1, 0, 0, 0, 0, 0, 0, 0, 0};
    writer_.write_bytes(kRest);
    peer.connection->write_frame(writer_.span());
  }

  void on_fetch(FloorPeer& peer, std::int32_t correlation_id, base::ByteReader& reader) {
    peer.fetch = decode_or_fail<kafka::FetchRequest>(reader);
    peer.fetch_correlation_id = correlation_id;
    const std::int32_t follower = peer.fetch->replica_state.replica_id;
    if (follower < 0) return;
    for (const auto& position : peer.fetch->topics.at(0).partitions) {
      set_replica_offset(partitions_.at(position.partition), follower, position.fetch_offset);
    }
  }

  void complete_fetch(FloorPeer& peer) {
    kafka::FetchResponse response;
    for (const auto& position : peer.fetch->topics.at(0).partitions) {
      const FloorPartition& partition = partitions_.at(position.partition);
      const bool is_follower = peer.fetch->replica_state.replica_id >= 0;
      const std::int64_t end = is_follower ? partition.log.end_offset() : partition.high_watermark;
      if (position.fetch_offset >= end) continue;
      response.responses.resize(1);
      response.responses[0].partitions.push_back(
          {.partition_index = position.partition,
           .high_watermark = partition.high_watermark,
           .records = partition.log.read(position.fetch_offset, end, position.partition_max_bytes)});
    }
    if (response.responses.empty()) return;
    respond(peer, peer.fetch_correlation_id, response);
    peer.fetch.reset();
  }

  void expire_fetches() {
    for (FloorPeer& peer : peers_) {
      if (std::exchange(peer.fetch, std::nullopt) && !peer.connection->is_closed())
        respond(peer, peer.fetch_correlation_id, kafka::FetchResponse{.responses = {{}}});
    }
  }

  void respond_to_peers() {
    peers_.remove_if([](const FloorPeer& peer) { return peer.connection->is_closed(); });
    for (FloorPeer& peer : peers_) {
      if (peer.fetch) complete_fetch(peer);
      const std::size_t pending = peer.acks.size();
      for (; !peer.acks.empty(); peer.acks.pop_front()) {
        const PendingAck& ack = peer.acks.front();
        if (partitions_[ack.partition].high_watermark <= ack.base_offset) break;
        acknowledge(peer, ack);
      }
      if (peer.acks.size() < pending) peer.connection->flush();
    }
  }

  kafka::MetadataResponse metadata() const {
    kafka::MetadataResponse response{.topics = {{}}};
    for (int node = 0; node < nodes_; ++node) {
      response.brokers.push_back({.node_id = node, .host = "127.0.0.1", .port = ports_[node]});
    }
    for (int i = 0; i < std::ssize(partitions_); ++i) {
      response.topics[0].partitions.push_back({.partition_index = i, .leader_id = i % nodes_});
    }
    return response;
  }

  kafka::ListOffsetsResponse list_offsets(base::ByteReader& reader) const {
    const auto request = decode_or_fail<kafka::ListOffsetsRequest>(reader);
    kafka::ListOffsetsResponse response{.topics = {{}}};
    for (const auto& requested : request.topics.at(0).partitions) {
      response.topics[0].partitions.push_back(
          {.partition_index = requested.partition_index,
           .offset = partitions_.at(requested.partition_index).high_watermark});
    }
    return response;
  }

  void write_header(std::int32_t correlation_id) {
    writer_.bytes().clear();
    writer_.write_int32(correlation_id);
    writer_.write_uint8(0);  // There are no tagged fields.
  }

  template <typename Response>
  void respond(FloorPeer& peer, std::int32_t correlation_id, const Response& response) {
    write_header(correlation_id);
    write_message(*peer.connection, writer_, response);
    peer.connection->flush();
  }

  const std::vector<int> ports_;
  const int nodes_;
  const int node_;
  const bool syncs_;
  const std::int64_t fetch_wait_ns_;
  const TlsContext tls_;
  const TlsContext follower_tls_;
  EventLoop loop_;
  std::vector<FloorPartition> partitions_;
  std::deque<std::int32_t> unsynced_;
  std::list<FloorPeer> peers_;
  std::list<Client> leaders_;
  base::ByteWriter writer_;
};

}  // namespace
}  // namespace penstock::bench

int main(int argc, char** argv) {
  using namespace penstock::bench;
  std::signal(SIGPIPE, SIG_IGN);
  Floor(Options(argc, argv, kFloorOptions)).run();
}
