// Sends any bytes to a SASL listener. If the first byte is odd, the rest is sent as it is. Otherwise each
// part of it is one request. Without the password, no response may name the broker.
#include "tests/fuzz/broker/fuzzed_broker.h"
#include "tests/fuzz/run_input.h"

namespace penstock::testing {
namespace {

base::Bytes sized(std::size_t size_bytes, std::string_view text) {
  base::Bytes size(size_bytes);
  size.back() = static_cast<std::uint8_t>(text.size());
  return prefixed(std::move(size), base::as_bytes(text));
}

base::Bytes conversation(std::int16_t version, std::string_view mechanism,
                         std::vector<std::string> messages) {
  base::Bytes seed = {0};
  append_part(seed, request_frame(kafka::ApiKey::kApiVersions, 3, base::Bytes{2, 'a', 2, '1', 0}));
  append_part(seed, request_frame(kafka::ApiKey::kSaslHandshake, version, sized(2, mechanism)));
  for (const std::string& message : messages) {
    const base::Bytes request = request_frame(kafka::ApiKey::kSaslAuthenticate, 1, sized(4, message));
    append_part(seed, version == 0 ? base::as_bytes(message) : base::ByteSpan(request));
  }
  append_part(seed, request_frame(kafka::ApiKey::kMetadata, 1, base::Bytes(4)));
  return seed;
}

}  // namespace

void run_input(base::ByteReader& input) {
  const bool is_raw = input.read_uint8() % 2 == 1;
  const bool has_password = base::as_text(input.rest()).contains("secret");
  const base::Bytes sent = is_raw ? prefixed({}, input.rest()) : framed_parts(input);
  const base::Bytes received = FuzzedBroker::next().exchange(kSaslPort, sent);
  // This is the broker's host and port in a response. An error may repeat what the client has sent.
  const std::string_view address("n1\0\0\x23\x86", 6);
  BASE_ASSERT(
      has_password || !base::as_text(received).contains(address) || base::as_text(sent).contains(address),
      "an unauthenticated client was served");
}

std::vector<base::Bytes> make_seeds() {
  using std::string_literals::operator""s;
  std::vector<base::Bytes> seeds;
  for (const std::int16_t version : {0, 1}) {
    seeds.push_back(conversation(version, "PLAIN", {"\0alice\0secret"s}));
    seeds.push_back(conversation(version, "PLAIN", {"\0alice\0wrong"s}));
    seeds.push_back(
        conversation(version, "SCRAM-SHA-256", {"n,,n=alice,r=nonce", "c=biws,r=nonce,p=cHJvb2Y="}));
  }
  base::ByteReader first(base::ByteSpan(seeds.front()).subspan(1));
  seeds.push_back(prefixed({1}, framed_parts(first)));
  return seeds;
}

}  // namespace penstock::testing
