// The open sockets of one listener, so that any thread can disconnect its clients.
//
// Threads: Any thread may use it. Lifetime: A socket is removed before its descriptor is closed.
// Bounds: It has one entry for each open connection.
#pragma once

#include <mutex>
#include <unordered_map>

namespace penstock::net {

// Sends a reset and keeps the descriptor open. After an orderly close of a new connection, franz-go suspects
// a wrong TLS config and fails its records instead of retrying.
void reset_connection(int descriptor);

class SocketRegistry {
 public:
  void add(int descriptor);
  void set_spared(int descriptor, bool is_spared);
  void remove(int descriptor);
  // The listening socket must be non-blocking. -1 means that there is none.
  void set_listener(int descriptor);

  // Ends every connection, including those in the listener's backlog. Their owners still close them.
  void disconnect_all(bool keeps_spared);

 private:
  std::mutex mutex_;
  std::unordered_map<int, bool> connections_;  // The value says whether the socket is spared.
  int listener_ = -1;
};

}  // namespace penstock::net
