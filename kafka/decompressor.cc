#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <lz4frame.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "base/assert.h"
#include "kafka/compression.h"
#include "kafka/decompression_memory.h"

namespace penstock::kafka {

using base::Bytes;
using base::ByteSpan;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::size_t kFirstBufferBytes = 64 << 10;
// A buffer doubles up to this size, and is kept for the next call. Beyond it, it grows in steps of this size.
constexpr std::size_t kKeptBufferBytes = DecompressionMemory::kUncountedBytes;
// A large buffer gets this much address space at once, because moving it would need twice the memory.
constexpr std::size_t kLargeCapacityBytes = 256 << 20;

// Java's GZIPInputStream recurses for each empty member, and overflows its stack after some thousands.
constexpr int kEmptyGzipMembersMax = 100;

// The output of one call: grows as output comes, up to bytes_max, never by what a header claims.
class Inflated {
 public:
  Inflated(Bytes& buffer, std::size_t bytes_max, DecompressionScope* scope)
      : buffer_(buffer), bytes_max_(bytes_max), scope_(scope) {}

  // Makes room for at least one more byte.
  // ERRORS: kLimitExceeded.
  Result<> grow() {
    if (used_ < buffer_.size() && used_ < bytes_max_) return {};
    if (used_ >= bytes_max_) {
      return fail(Errc::kLimitExceeded, fmt::format("decompresses to more than {} bytes", bytes_max_));
    }
    const std::size_t size = buffer_.size();
    resize(std::min(bytes_max_, size < kKeptBufferBytes
                                    ? std::clamp(size * 2, kFirstBufferBytes, kKeptBufferBytes)
                                    : size + kKeptBufferBytes));
    return {};
  }
  // ERRORS: kLimitExceeded.
  Result<> reserve(std::size_t more) {
    if (more > bytes_max_ - used_) {
      return fail(Errc::kLimitExceeded, fmt::format("decompresses to more than {} bytes", bytes_max_));
    }
    if (buffer_.size() - used_ < more) resize(std::max(used_ + more, kFirstBufferBytes));
    return {};
  }
  std::uint8_t* at() { return buffer_.data() + used_; }
  std::size_t room() const { return std::min(buffer_.size(), bytes_max_) - used_; }
  void advance(std::size_t n) { used_ += n; }
  ByteSpan span() const { return {buffer_.data(), used_}; }

 private:
  void resize(std::size_t bytes) {
    if (scope_ != nullptr) scope_->reserve(bytes);
    if (bytes > kKeptBufferBytes) buffer_.reserve(std::min(bytes_max_, kLargeCapacityBytes));
    buffer_.resize(bytes);
  }

  Bytes& buffer_;
  const std::size_t bytes_max_;
  DecompressionScope* const scope_;
  std::size_t used_ = 0;
};

// The allocator may keep a freed buffer resident, and give it to a batch that has reserved much less.
void discard_pages(Bytes& buffer) {
  const auto page_bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  void* first = buffer.data();
  std::size_t bytes = buffer.size();
  if (std::align(page_bytes, page_bytes, first, bytes) != nullptr)
    (void)::madvise(first, bytes - bytes % page_bytes, MADV_DONTNEED);
}

bool begins_with_snappy_magic(ByteSpan in) {
  constexpr std::uint8_t kMagic[] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
  return in.size() >= sizeof kMagic && std::equal(std::begin(kMagic), std::end(kMagic), in.begin());
}

Result<> snappy_block(ByteSpan block, Inflated& out) {
  const char* data = reinterpret_cast<const char*>(block.data());
  std::size_t length = 0;
  // No element of the format makes more than 64 bytes out of three, so a larger claim is a lie.
  if (!snappy::GetUncompressedLength(data, block.size(), &length) || length > block.size() * 32) {
    return fail(Errc::kCorrupt, "snappy: invalid uncompressed block length");
  }
  TRY(out.reserve(length));
  if (!snappy::RawUncompress(data, block.size(), reinterpret_cast<char*>(out.at()))) {
    return fail(Errc::kCorrupt, "snappy: malformed block");
  }
  out.advance(length);
  return {};
}

Result<> snappy_stream(ByteSpan in, Inflated& out) {
  if (!begins_with_snappy_magic(in)) return snappy_block(in, out);
  base::ByteReader reader(in);
  while (reader.remaining() > 0) {
    if (begins_with_snappy_magic(reader.rest())) {
      // Streams may be concatenated. snappy-java checks the version of every stream but the first.
      const bool is_first = reader.remaining() == in.size();
      reader.skip(8);
      const std::int32_t version = reader.read_int32();
      reader.read_int32();  // The lowest compatible version.
      if (reader.failed() || (!is_first && version < 1))
        return fail(Errc::kCorrupt, "snappy: bad stream header");
      continue;
    }
    const std::int32_t length = reader.read_int32();
    if (length <= 0) return fail(Errc::kCorrupt, "snappy: invalid compressed block size");
    const ByteSpan block = reader.read_span(static_cast<std::size_t>(length));
    if (reader.failed()) return fail(Errc::kCorrupt, "snappy: truncated block");
    TRY(snappy_block(block, out));
  }
  return {};
}

// Returns how much of the input to give libzstd first, so that it fails where the Java consumer does.
// Given a whole frame at once, libzstd decodes it in one pass and ignores its window size. Java streams, and
// fails if the window is too large or too small. Passing only the start of the header makes libzstd stream.
// ERRORS: kCorrupt for the formats before zstd 0.8, which libzstd reads and Java does not.
Result<std::size_t> zstd_first_input_bytes(ByteSpan frame) {
  constexpr std::size_t kDescriptorAt = 4;
  constexpr std::uint8_t kSingleSegment = 0x20;  // Such a frame has no window size of its own.
  if (frame.size() <= kDescriptorAt) return fail(Errc::kCorrupt, "zstd: truncated");
  const std::uint32_t magic = std::byteswap(base::load_be<std::uint32_t>(frame.data()));
  if ((magic & ZSTD_MAGIC_SKIPPABLE_MASK) == ZSTD_MAGIC_SKIPPABLE_START) return frame.size();
  if (magic != ZSTD_MAGICNUMBER) return fail(Errc::kCorrupt, "zstd: not a standard zstd frame");
  return (frame[kDescriptorAt] & kSingleSegment) != 0 ? frame.size() : kDescriptorAt + 1;
}

}  // namespace

struct Decompressor::Contexts {
  using Lz4Context = std::unique_ptr<LZ4F_dctx, decltype(&LZ4F_freeDecompressionContext)>;

  z_stream gzip{};
  bool has_gzip = false;
  Lz4Context lz4{nullptr, LZ4F_freeDecompressionContext};
  ZSTD_DCtx* zstd = nullptr;

  // The window of zstd can be as large as the output, so it is not kept after a large batch.
  void free_zstd() { ZSTD_freeDCtx(std::exchange(zstd, nullptr)); }

  ~Contexts() {
    if (has_gzip) inflateEnd(&gzip);
    free_zstd();
  }

  Result<> read_gzip(ByteSpan in, Inflated& out);
  Result<> read_lz4(ByteSpan in, Inflated& out);
  Result<> read_zstd(ByteSpan in, Inflated& out, std::size_t bytes_max);
};

Result<> Decompressor::Contexts::read_gzip(ByteSpan in, Inflated& out) {
  if (!has_gzip) {
    if (inflateInit2(&gzip, 15 + 16) != Z_OK) return fail(Errc::kInternal, "gzip: inflateInit2 failed");
    has_gzip = true;
  } else {
    inflateReset(&gzip);
  }
  gzip.next_in = const_cast<Bytef*>(in.data());
  gzip.avail_in = static_cast<uInt>(in.size());
  int empty_members = 0;
  while (true) {
    TRY(out.grow());
    const auto room = static_cast<uInt>(std::min<std::size_t>(out.room(), 1 << 30));
    gzip.next_out = out.at();
    gzip.avail_out = room;
    const int status = inflate(&gzip, Z_NO_FLUSH);
    out.advance(room - gzip.avail_out);
    if (status == Z_STREAM_END) {
      if (gzip.avail_in == 0) return {};
      empty_members = gzip.total_out == 0 ? empty_members + 1 : 0;
      if (empty_members > kEmptyGzipMembersMax) return fail(Errc::kCorrupt, "gzip: too many empty members");
      inflateReset(&gzip);  // The next member.
      continue;
    }
    const bool is_truncated = gzip.avail_in == 0 && gzip.avail_out > 0;
    if ((status != Z_OK && status != Z_BUF_ERROR) || is_truncated) {
      return fail(Errc::kCorrupt,
                  gzip.msg != nullptr ? fmt::format("gzip: {}", gzip.msg) : "gzip: truncated");
    }
  }
}

Result<> Decompressor::Contexts::read_lz4(ByteSpan in, Inflated& out) {
  // Only a context that has reached the end of its frame is used again. In liblz4 1.9, a reset keeps the
  // content size of an unfinished frame, so the context would refuse the valid frames that follow.
  Lz4Context context = std::move(lz4);
  if (context == nullptr) {
    LZ4F_dctx* created = nullptr;
    if (LZ4F_isError(LZ4F_createDecompressionContext(&created, LZ4F_VERSION))) {
      return fail(Errc::kInternal, "lz4: failed to allocate a decompression context");
    }
    context.reset(created);
  }
  std::size_t at = 0;
  while (true) {
    TRY(out.grow());
    std::size_t produced = out.room();
    std::size_t consumed = in.size() - at;
    const std::size_t status =
        LZ4F_decompress(context.get(), out.at(), &produced, in.data() + at, &consumed, nullptr);
    if (LZ4F_isError(status)) return fail(Errc::kCorrupt, fmt::format("lz4: {}", LZ4F_getErrorName(status)));
    out.advance(produced);
    at += consumed;
    if (status == 0) break;
    if (produced == 0 && consumed == 0) return fail(Errc::kCorrupt, "lz4: truncated");
    if (at == in.size() && out.room() > 0) return fail(Errc::kCorrupt, "lz4: truncated");
  }
  lz4 = std::move(context);
  if (at != in.size()) return fail(Errc::kCorrupt, "lz4: bytes after the end of the frame");
  return {};
}

Result<> Decompressor::Contexts::read_zstd(ByteSpan in, Inflated& out, std::size_t bytes_max) {
  if (zstd == nullptr) {
    zstd = ZSTD_createDCtx();
    if (zstd == nullptr) return fail(Errc::kInternal, "zstd: failed to allocate a decompression context");
  } else {
    ZSTD_DCtx_reset(zstd, ZSTD_reset_session_only);
  }
  // A header must not make us allocate more than the output may need; Java's client writes windows of 8 MiB.
  const int window_log = std::clamp(static_cast<int>(std::bit_width(bytes_max)), 23, 27);
  ZSTD_DCtx_setParameter(zstd, ZSTD_d_windowLogMax, window_log);
  ZSTD_inBuffer input{in.data(), in.size(), 0};
  if (in.empty()) return fail(Errc::kCorrupt, "zstd: empty");
  bool is_frame_start = true;
  while (true) {
    TRY(out.grow());
    input.size = in.size();
    if (is_frame_start) {
      TRY_ASSIGN(const std::size_t first_bytes, zstd_first_input_bytes(in.subspan(input.pos)));
      input.size = input.pos + first_bytes;
    }
    ZSTD_outBuffer output{out.at(), out.room(), 0};
    const std::size_t status = ZSTD_decompressStream(zstd, &output, &input);
    if (ZSTD_isError(status)) {
      const bool is_too_large = ZSTD_getErrorCode(status) == ZSTD_error_frameParameter_windowTooLarge;
      return fail(is_too_large ? Errc::kLimitExceeded : Errc::kCorrupt,
                  fmt::format("zstd: {}", ZSTD_getErrorName(status)));
    }
    out.advance(output.pos);
    is_frame_start = status == 0;
    if (status == 0 && input.pos == in.size()) return {};
    if (status != 0 && input.pos == in.size() && output.pos < output.size) {
      return fail(Errc::kCorrupt, "zstd: truncated");
    }
  }
}

Decompressor::Decompressor() : contexts_(std::make_unique<Contexts>()) {}
Decompressor::~Decompressor() = default;

void Decompressor::free_large_output() {
  if (out_.size() <= kKeptBufferBytes) return;
  discard_pages(out_);
  out_ = Bytes();
  contexts_->free_zstd();
}

Result<ByteSpan> Decompressor::decompress(Compression codec, ByteSpan in, std::size_t bytes_max) {
  if (codec == Compression::kNone) return in;
  free_large_output();
  // One byte more than the cap, so that output of exactly the cap is seen to end.
  Inflated out(out_, bytes_max + 1, scope_);
  switch (codec) {
    case Compression::kNone:
      break;
    case Compression::kGzip:
      TRY(contexts_->read_gzip(in, out));
      break;
    case Compression::kSnappy:
      TRY(snappy_stream(in, out));
      break;
    case Compression::kLz4:
      TRY(contexts_->read_lz4(in, out));
      break;
    case Compression::kZstd:
      TRY(contexts_->read_zstd(in, out, bytes_max));
      if (out_.size() > kKeptBufferBytes) contexts_->free_zstd();
      break;
  }
  if (out.span().size() > bytes_max) {
    return fail(Errc::kLimitExceeded, fmt::format("decompresses to more than {} bytes", bytes_max));
  }
  return out.span();
}

}  // namespace penstock::kafka
