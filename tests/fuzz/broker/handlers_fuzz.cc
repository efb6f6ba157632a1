// Sends any requests to a broker's real handlers, as a super user. Each part of the input is one request.
// The broker must not crash, and must still be able to stop.
#include "tests/fuzz/broker/fuzzed_broker.h"
#include "tests/fuzz/run_input.h"

namespace penstock::testing {

void run_input(base::ByteReader& input) { FuzzedBroker::next().exchange(kPlainPort, framed_parts(input)); }

std::vector<base::Bytes> make_seeds() {
  // Every broker is created from the same random seed, so its topic has the same ID.
  const base::Uuid topic_id = FuzzedBroker::next().topic_id();
  std::vector<base::Bytes> seeds;
  for (const kafka::MessageDescriptor* type : kafka::all_messages()) {
    if (type->kind != kafka::MessageKind::kRequest || type->versions.highest < type->versions.lowest)
      continue;
    for (const std::int16_t version : {type->versions.lowest, type->versions.highest}) {
      const SampleMessage request(*type, version, topic_id);
      append_part(seeds.emplace_back(), request_frame(kafka::ApiKey{type->key}, version, request.bytes()));
    }
  }
  return seeds;
}

}  // namespace penstock::testing
