// Recognizes WriteTxnMarkers requests that arrive on a connection which their sender has already replaced.
//
// A coordinator keeps one connection to each broker for markers. When that connection fails, the coordinator
// sends the markers again on a new one, and the first request may still arrive afterwards. With transaction
// version 1 the producer epoch does not change between transactions, so the late marker would commit or abort
// the producer's next transaction.
//
// Threads: any.
// Bounds: kSendersMax senders. Beyond that, the sender with the oldest connection is forgotten.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <tuple>

namespace penstock::server {

class MarkerSenders {
 public:
  static constexpr std::size_t kSendersMax = 1024;

  struct Sender {
    std::string_view principal;
    std::string_view host;
    std::string_view client_id;
  };

  // Records the connection, and returns false if the sender has already used a newer one. Connection ids
  // increase in the order in which connections are accepted. Admin clients are always admitted.
  bool admit(const Sender& sender, std::uint64_t connection_id);

 private:
  std::mutex mutex_;
  std::map<std::tuple<std::string, std::string, std::string>, std::uint64_t> newest_connections_;
};

}  // namespace penstock::server
