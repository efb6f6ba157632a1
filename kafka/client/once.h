// A request that AdminClient::ask_broker() tries once, and for a time of its own: for who would rather do
// without one broker's answer than wait for it.
//
// The requests that it is there for are listed in once.cc.
// Threads: values.
#pragma once

#include "base/clock.h"

namespace penstock::kafka {

template <typename Request>
struct Once : Request {
  base::Duration patience{};  // To connect and to answer.
};

}  // namespace penstock::kafka
