#include "kafka/compressor.h"

#include <fmt/format.h>
#include <zstd.h>

namespace penstock::kafka {

struct Compressor::Zstd {
  ZSTD_CCtx* context = ZSTD_createCCtx();
  ~Zstd() { ZSTD_freeCCtx(context); }
};

Compressor::Compressor() = default;
Compressor::~Compressor() = default;

base::Result<> Compressor::compress(Compression codec, base::ByteSpan in, base::Bytes& out) {
  if (codec != Compression::kZstd) return kafka::compress(codec, in, out);
  if (zstd_ == nullptr) zstd_ = std::make_unique<Zstd>();
  if (zstd_->context == nullptr)
    return base::fail(base::Errc::kInternal, "zstd: failed to allocate a compression context");
  const std::size_t start = out.size();
  out.resize(start + ZSTD_compressBound(in.size()));
  const std::size_t written = ZSTD_compressCCtx(zstd_->context, out.data() + start, out.size() - start,
                                                in.data(), in.size(), default_compression_level(codec));
  if (ZSTD_isError(written)) {
    out.resize(start);
    return base::fail(base::Errc::kInternal, fmt::format("zstd: {}", ZSTD_getErrorName(written)));
  }
  out.resize(start + written);
  return {};
}

}  // namespace penstock::kafka
