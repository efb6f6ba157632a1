// These functions encode and parse the records of consumer, share and streams groups, whose keys and values
// all have version 0.
//
// Threads: pure functions.
#pragma once

#include <optional>
#include <utility>

#include "broker/coordinator/group/common/group_log.h"
#include "broker/coordinator/runtime/record.h"

namespace penstock::coordinator {

// Errors: kInvalidArgument if a string is too long.
template <typename Key>
base::Result<CoordinatorRecord> encode_tombstone(const Key& key) {
  TRY_ASSIGN(base::Bytes encoded, encode_part(Key::kRecordKey, key, 0));
  return CoordinatorRecord{std::move(encoded), std::nullopt};
}

template <typename Key, typename Value>
base::Result<CoordinatorRecord> encode_record(const Key& key, const Value& value) {
  static_assert(Key::kRecordKey == Value::kRecordKey);
  TRY_ASSIGN(CoordinatorRecord record, encode_tombstone(key));
  TRY_ASSIGN(record.value, encode_part(0, value, 0));
  return record;
}

// Returns a Change that calls target.replay(const Key&, std::optional<Value>). A tombstone has no value.
// A replay() with a third parameter also receives the ReplayPosition.
// `key` is positioned after the record type. Errors: kCorrupt, kUnsupported.
template <typename Key, typename Value, typename Target>
base::Result<Change> parse_change(Target& target, base::ByteReader& key,
                                  std::optional<base::ByteSpan> value) {
  TRY_ASSIGN(Key parsed_key, kafka::decode<Key>(key, 0));
  TRY_ASSIGN(std::optional<Value> parsed_value, decode_value<Value>(value));
  return Change([&target, parsed_key = std::move(parsed_key),
                 parsed_value = std::move(parsed_value)](const ReplayPosition& position) mutable {
    if constexpr (requires { target.replay(parsed_key, std::move(parsed_value), position); }) {
      target.replay(parsed_key, std::move(parsed_value), position);
    } else {
      target.replay(parsed_key, std::move(parsed_value));
    }
  });
}

}  // namespace penstock::coordinator
