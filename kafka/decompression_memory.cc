#include "kafka/decompression_memory.h"

#include <algorithm>

namespace penstock::kafka {

DecompressionMemory& DecompressionMemory::of_process() {
  static DecompressionMemory memory(SIZE_MAX);
  return memory;
}

void DecompressionMemory::set_bytes_max(std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  bytes_max_ = bytes;
  changed_.notify_all();
}

std::size_t DecompressionMemory::waiting() const {
  const std::lock_guard lock(mutex_);
  return waiting_.size();
}

void DecompressionMemory::grow(DecompressionScope& scope, std::size_t bytes) {
  std::unique_lock lock(mutex_);
  if (exceeding_ == &scope) return;
  const auto fits = [&] { return used_ + bytes <= bytes_max_; };
  const auto place = waiting_.insert(waiting_.end(), &scope);
  changed_.wait(lock, [&] { return place == waiting_.begin() && (fits() || exceeding_ == nullptr); });
  waiting_.erase(place);
  if (fits()) {
    used_ += bytes;
    scope.counted_bytes_ += bytes;
  } else {
    exceeding_ = &scope;
  }
  changed_.notify_all();
}

void DecompressionMemory::release(DecompressionScope& scope) {
  const std::lock_guard lock(mutex_);
  used_ -= scope.counted_bytes_;
  if (exceeding_ == &scope) exceeding_ = nullptr;
  changed_.notify_all();
}

DecompressionScope::DecompressionScope(Decompressor& decompressor, DecompressionMemory& memory)
    : decompressor_(decompressor), memory_(memory) {
  decompressor_.scope_ = this;
}

DecompressionScope::~DecompressionScope() {
  decompressor_.scope_ = nullptr;
  decompressor_.free_large_output();
  if (allowed_bytes_ > DecompressionMemory::kUncountedBytes) memory_.release(*this);
}

void DecompressionScope::reserve(std::size_t output_bytes) {
  if (output_bytes <= allowed_bytes_) return;
  const std::size_t step = std::max(output_bytes - allowed_bytes_, DecompressionMemory::kUncountedBytes);
  memory_.grow(*this, step);
  allowed_bytes_ += step;
}

}  // namespace penstock::kafka
