#include "kafka/backup/concurrently.h"

#include <algorithm>
#include <utility>

#include "base/aio/gate.h"

namespace penstock::backup {

namespace {

struct WorkList {
  std::size_t count = 0;
  std::function<aio::Task<base::Result<>>(std::size_t)> work;
  std::size_t next = 0;
  base::Result<> outcome{};
};

aio::Task<> work_through(WorkList& list) {
  while (list.outcome && list.next < list.count) {
    base::Result<> done = co_await list.work(list.next++);
    if (list.outcome) list.outcome = std::move(done);
  }
}

}  // namespace

aio::Task<base::Result<>> run_concurrently(std::size_t count, std::size_t at_once,
                                           std::function<aio::Task<base::Result<>>(std::size_t)> work) {
  WorkList list{.count = count, .work = std::move(work)};
  aio::Gate gate;
  for (std::size_t i = 0; i < std::min(count, at_once); ++i)
    aio::spawn(gate, "backup worker", work_through(list));
  co_await gate.close();
  co_return list.outcome;
}

}  // namespace penstock::backup
