#include "broker/net/out_queue.h"

#include <array>
#include <utility>

namespace penstock::net {

namespace {
constexpr std::size_t kPartsPerWriteMax = 64;
// What a part costs besides its bytes: its place in the queue and the allocator's share. Without it a flood
// of tiny answers would hold many times what is allowed.
constexpr std::size_t kPartCostBytes = 512;

base::ByteSpan memory_of(const OutPart& part) {
  return part.borrowed.empty() ? base::ByteSpan(part.bytes) : part.borrowed;
}

std::size_t size_of(const OutPart& part) {
  return part.descriptor >= 0 ? part.length : memory_of(part).size();
}
}  // namespace

std::size_t OutQueue::push(OutPart part, base::MemoryBudget::Account api) {
  if (charge_.bytes() == 0) charge_ = base::MemoryCharge(charge_.budget(), 0, api);
  const std::size_t size = size_of(part);
  bytes_ += size + kPartCostBytes;
  memory_bytes_ += memory_of(part).size() + kPartCostBytes;
  charge_.set(memory_bytes_);
  parts_.push_back(std::move(part));
  return size;
}

base::Result<IoStatus> OutQueue::write_memory(Channel& channel) {
  std::array<iovec, kPartsPerWriteMax> pieces;
  std::size_t count = 0;
  std::size_t skip = done_;
  for (; count < pieces.size() && count < parts_.size() && parts_[count].descriptor < 0; ++count) {
    const base::ByteSpan memory = memory_of(parts_[count]).subspan(skip);
    pieces[count] = {const_cast<std::uint8_t*>(memory.data()), memory.size()};
    skip = 0;
  }
  return channel.try_write(std::span(pieces).first(count), count < parts_.size());
}

base::Result<IoStatus> OutQueue::write(Channel& channel) {
  const OutPart& first = parts_.front();
  auto status =
      first.descriptor < 0
          ? write_memory(channel)
          : channel.try_send_file(first.descriptor, first.position + static_cast<std::int64_t>(done_),
                                  first.length - done_);
  if (!status || status->is_closed || status->would_block) return status;
  done_ += status->bytes;
  while (!parts_.empty()) {
    const std::size_t size = size_of(parts_.front());
    if (done_ < size) break;
    done_ -= size;
    bytes_ -= size + kPartCostBytes;
    memory_bytes_ -= memory_of(parts_.front()).size() + kPartCostBytes;
    parts_.pop_front();
  }
  charge_.set(memory_bytes_);
  return status;
}

}  // namespace penstock::net
