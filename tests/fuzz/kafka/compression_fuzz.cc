// Decompresses any bytes. The input is the codec, the output limit in units of 256 bytes (1 byte each), and
// the content. The output must stay within its limit, and must survive another compression.
#include <algorithm>
#include <string>

#include "base/assert.h"
#include "kafka/compression.h"
#include "kafka/lz4_frame.h"
#include "tests/fuzz/run_input.h"
#include "tests/fuzz/seeds.h"

namespace penstock::testing {

constexpr std::uint8_t kCodecs = 5;

void run_input(base::ByteReader& input) {
  // A reactor reuses its decompressor too, also after an error.
  static kafka::Decompressor decompressor;
  const auto codec = static_cast<kafka::Compression>(input.read_uint8() % kCodecs);
  const std::size_t bytes_max = std::size_t{input.read_uint8()} * 256;
  if (codec == kafka::Compression::kNone) return;
  if (codec == kafka::Compression::kLz4) (void)kafka::check_lz4_frame_for_java(input.rest());
  const auto output = decompressor.decompress(codec, input.rest(), bytes_max);
  if (!output) return;
  BASE_ASSERT(output->size() <= bytes_max, "the output exceeds its limit");
  const base::Bytes plain(output->begin(), output->end());
  base::Bytes compressed;
  BASE_ASSERT(kafka::compress(codec, plain, compressed).has_value(), "the output cannot be compressed");
  const auto again = decompressor.decompress(codec, compressed, bytes_max + 1);
  BASE_ASSERT(again && std::ranges::equal(*again, plain), "compressing and decompressing changed the bytes");
}

std::vector<base::Bytes> make_seeds() {
  std::vector<base::Bytes> seeds;
  for (std::uint8_t codec = 1; codec < kCodecs; ++codec) {
    for (const std::string& text : {std::string("no repetition"), std::string(40'000, 'a') + "end"}) {
      base::Bytes compressed;
      kafka::compress(kafka::Compression(codec), base::as_bytes(text), compressed).value();
      seeds.push_back(prefixed({codec, 255}, compressed));
      seeds.push_back(prefixed(seeds.back(), compressed));
    }
  }
  // librdkafka sends Snappy without the framing of Java's library.
  seeds.push_back({2, 255, 3, 8, 'a', 'b', 'c'});
  return seeds;
}

}  // namespace penstock::testing
