// What a rate or an average is taken against: the totals of a scrape some time ago. So two who scrape at once
// do not leave each other a window of milliseconds.
//
// Threads: one.
#pragma once

#include <utility>

#include "base/clock.h"

namespace penstock::metrics {

template <typename Totals>
class Window {
 public:
  static constexpr base::Duration kLengthMin = base::seconds(15);

  struct Mark {
    base::MonoTime at;
    Totals totals{};
  };
  explicit Window(base::MonoTime begin) : older_{begin}, newer_{begin} {}

  // At least kLengthMin ago, or the beginning.
  const Mark& begin_for(base::MonoTime now, const Totals& totals) {
    if (now - newer_.at >= kLengthMin) older_ = std::exchange(newer_, {now, totals});
    return older_;
  }

 private:
  Mark older_;
  Mark newer_;
};

}  // namespace penstock::metrics
