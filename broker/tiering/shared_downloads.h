// Lets a reactor use the SegmentDownloads of another one. A broker has only as many as its cache can fill.
//
// Threads: `here`. Lifetime: the downloads outlive both reactors' work.
#pragma once

#include <optional>
#include <utility>

#include "base/aio/cross_reactor.h"
#include "broker/tiering/segment_downloads.h"

namespace penstock::remote {

class SharedDownloads {
 public:
  using Segment = SegmentDownloads::Segment;

  SharedDownloads(aio::Reactor& here, SegmentDownloads& downloads) : here_(here), downloads_(downloads) {}

  auto indexes(Segment segment, base::MonoTime deadline) const {
    return aio::call_on(here_, downloads_.reactor(), [this, segment = std::move(segment), deadline] {
      return downloads_.indexes(segment, deadline);
    });
  }
  auto indexes_object(Segment segment) const {
    return aio::call_on(here_, downloads_.reactor(),
                        [this, segment = std::move(segment)] { return downloads_.indexes_object(segment); });
  }
  // With a consumer, it also starts to download what that would read next.
  auto read(Segment segment, std::int64_t position, std::int64_t end, base::MonoTime deadline,
            std::optional<SegmentDownloads::Consumer> consumer = {}) const {
    return aio::call_on(here_, downloads_.reactor(),
                        [=, this, segment = std::move(segment), consumer = std::move(consumer)] {
                          if (consumer) downloads_.prefetch(segment, position, end, *consumer);
                          return downloads_.read(segment, position, end, deadline);
                        });
  }
  void forget(const base::Uuid& segment) const {
    if (&here_ == &downloads_.reactor()) return downloads_.forget(segment);
    downloads_.reactor().post([&downloads = downloads_, segment] { downloads.forget(segment); });
  }

 private:
  aio::Reactor& here_;
  SegmentDownloads& downloads_;
};

}  // namespace penstock::remote
