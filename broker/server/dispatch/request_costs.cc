#include "broker/server/dispatch/request_costs.h"

#include <algorithm>

#include <fmt/format.h>

#include "kafka/codec.h"
#include "kafka/message_extent.h"
#include "kafka/message_registry.h"
#include "kafka/messages/request_header.h"

namespace penstock::server {

namespace {

using kafka::ApiKey;

// A request of this size has too few entries to be worth measuring.
constexpr std::size_t kUnmeasuredBytesMax = 1024;
// The entries of one request may cost this much on any broker, and so may its strings. That is 250,000 topics
// and partitions in a Fetch request, where a client with 100,000 partitions sends at most 200,000.
constexpr std::size_t kCostBytesMin = 256'000'000;
constexpr std::size_t kNumbersPerEntry = 4;
// A string is decoded, used as a key, copied to the response and encoded.
constexpr std::size_t kTextCopies = 4;
// A response exists as a message and in a growing buffer, which take this multiple of its encoded size.
constexpr std::size_t kResponseCopies = 4;
// Until an API has responded, its responses are taken to be this large.
constexpr std::size_t kFirstResponseBytes = 256 << 10;
// Each resource of DescribeConfigs has dozens of configs in the response.
constexpr std::size_t kDescribedConfigsBytes = 16 << 10;

// These responses list the broker's state, and are held while other reactors or nodes add to them.
constexpr ApiKey kListingApis[] = {ApiKey::kConsumerGroupDescribe,
                                   ApiKey::kDescribeGroups,
                                   ApiKey::kDescribeLogDirs,
                                   ApiKey::kDescribeProducers,
                                   ApiKey::kDescribeTransactions,
                                   ApiKey::kDescribeShareGroupOffsets,
                                   ApiKey::kListGroups,
                                   ApiKey::kListPartitionReassignments,
                                   ApiKey::kListTransactions,
                                   ApiKey::kOffsetFetch,
                                   ApiKey::kShareGroupDescribe,
                                   ApiKey::kStreamsGroupDescribe};

// Returns what an entry takes in the request, in the handler and in the response together.
std::size_t entry_cost_bytes(ApiKey key, std::int16_t version) {
  if (key == ApiKey::kProduce || key == ApiKey::kFetch || key == ApiKey::kStreamsGroupDescribe) return 1024;
  // From this version on, a broker sends many transactions in one request, and each runs as its own task.
  constexpr std::int16_t kFirstVersionWithTransactions = 4;
  if (key == ApiKey::kAddPartitionsToTxn && version >= kFirstVersionWithTransactions) return 4096;
  // Most of its entries are the members of ISRs, which get no row in the response.
  return key == ApiKey::kAlterPartition ? 256 : 512;
}

const kafka::MessageDescriptor* request_descriptor(std::uint8_t key) {
  static const auto by_key = [] {
    std::array<const kafka::MessageDescriptor*, UINT8_MAX + 1> all{};
    for (std::size_t i = 0; i < all.size(); ++i) all[i] = kafka::descriptor(static_cast<ApiKey>(i), true);
    return all;
  }();
  return by_key[key];
}

}  // namespace

RequestCosts::RequestCosts() {
  for (const ApiKey key : kListingApis)
    recent_response_bytes_[static_cast<std::uint8_t>(key)] = kFirstResponseBytes;
}

base::Result<std::size_t> RequestCosts::estimate(base::ByteSpan frame, std::size_t response_bytes_max) const {
  if (frame.size() < 2 * sizeof(std::int16_t) || frame[0] != 0) return 0;
  std::size_t bytes = kResponseCopies * recent_response_bytes_[frame[1]].load(std::memory_order_relaxed);
  if (frame.size() <= kUnmeasuredBytesMax) return bytes;
  const auto key = static_cast<ApiKey>(frame[1]);
  const auto version = base::load_be<std::int16_t>(frame.data() + 2);
  const kafka::MessageDescriptor* request = request_descriptor(frame[1]);
  if (request == nullptr || !request->versions.contains(version)) return 0;

  const std::size_t cost_bytes_max = std::max(kCostBytesMin, response_bytes_max);
  const std::size_t entry_bytes = entry_cost_bytes(key, version);
  const std::size_t entries_max = cost_bytes_max / entry_bytes;
  const kafka::MessageExtent header = kafka::measure_message(
      kafka::RequestHeader::kDescriptor, kafka::request_header_version(key, version), frame, entries_max);
  const kafka::MessageExtent body =
      kafka::measure_message(*request, version, frame.subspan(header.encoded_bytes), entries_max);
  const std::size_t entries = body.entries + body.numbers / kNumbersPerEntry;
  if (entries > entries_max) {
    return base::fail(
        base::Errc::kLimitExceeded,
        fmt::format("the {} request has more than {} topics, partitions and other entries; split "
                    "it into smaller requests",
                    kafka::api_name(key), entries_max));
  }
  if (body.text_bytes > cost_bytes_max / kTextCopies) {
    return base::fail(
        base::Errc::kLimitExceeded,
        fmt::format(
            "the {} request has more than {} bytes of names and values; split it into smaller requests",
            kafka::api_name(key), cost_bytes_max / kTextCopies));
  }
  if (key == ApiKey::kDescribeConfigs) bytes += entries * kDescribedConfigsBytes;
  return bytes + entries * entry_bytes + kTextCopies * body.text_bytes + body.inherited_bytes;
}

// A large response is forgotten gradually. An update that another thread overwrites only makes the estimate
// less exact.
void RequestCosts::note_response(ApiKey key, std::size_t encoded_bytes) {
  if (std::ranges::find(kListingApis, key) == std::end(kListingApis)) return;
  std::atomic<std::size_t>& recent = recent_response_bytes_[static_cast<std::uint8_t>(key)];
  const std::size_t before = recent.load(std::memory_order_relaxed);
  recent.store(std::max(encoded_bytes, before - before / 8), std::memory_order_relaxed);
}

}  // namespace penstock::server
