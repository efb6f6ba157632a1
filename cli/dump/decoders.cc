#include "cli/dump/decoders.h"

#include <array>

#include <fmt/format.h>

#include "cli/dump/message_json.h"
#include "kafka/codec_fields.h"
#include "kafka/message_registry.h"

namespace penstock::dump {

using base::ByteReader;
using base::ByteSpan;
using base::Errc;
using base::fail;
using base::Result;
using kafka::MessageDescriptor;
using kafka::MessageKind;
using kafka::Record;

namespace {

using BytesText = std::string (*)(ByteSpan bytes);

std::string as_string(ByteSpan bytes) { return std::string(base::as_text(bytes)); }

template <typename Number>
std::string as_number(ByteSpan bytes) {
  if (bytes.size() < sizeof(Number))
    return fmt::format("<{} bytes are too few for this decoder>", bytes.size());
  return std::to_string(base::load_be<Number>(bytes.data()));
}

Result<BytesText> find_class(std::string_view name) {
  if (name.empty() || name == "org.apache.kafka.tools.api.StringDecoder") return &as_string;
  if (name == "org.apache.kafka.tools.api.IntegerDecoder") return &as_number<std::int32_t>;
  if (name == "org.apache.kafka.tools.api.LongDecoder") return &as_number<std::int64_t>;
  return fail(Errc::kUnsupported,
              fmt::format("Failed to load decoder class {}: only StringDecoder, IntegerDecoder and "
                          "LongDecoder in org.apache.kafka.tools.api are supported",
                          name));
}

// The three coordinators number their records each from 0, and are told apart by the names of those.
enum class Coordinator { kGroup, kTransaction, kShare };

Coordinator schema_owner_of(std::string_view name) {
  if (name.starts_with("TransactionLog")) return Coordinator::kTransaction;
  const bool is_share = name.starts_with("ShareSnapshot") || name.starts_with("ShareUpdate");
  return is_share ? Coordinator::kShare : Coordinator::kGroup;
}

const MessageDescriptor* find_type(MessageKind kind, std::int64_t key,
                                   std::optional<Coordinator> owner = {}) {
  for (const MessageDescriptor* type : kafka::all_messages()) {
    if (type->kind == kind && type->key == key && (!owner || schema_owner_of(type->name) == owner))
      return type;
  }
  return nullptr;
}

// "TOPIC_RECORD" of "TopicRecord".
std::string capitals(std::string_view name) {
  std::string text;
  for (const char letter : name) {
    if (std::isupper(letter) != 0 && !text.empty()) text += '_';
    text += static_cast<char>(std::toupper(letter));
  }
  return text;
}

// A message behind its version of two bytes.
Result<std::string> versioned_json(const MessageDescriptor& type, ByteSpan bytes,
                                   const FieldText& special = {}) {
  ByteReader reader(bytes);
  const std::int16_t version = reader.read_int16();
  if (reader.failed()) return fail(Errc::kCorrupt, "The value is too short to contain a version.");
  return message_json(type, version, reader.rest(), special);
}

Result<std::string> metadata_json(const Record& record) {
  ByteReader reader(record.value.value_or(ByteSpan()));
  const std::uint32_t frame = reader.read_unsigned_varint();
  const std::uint32_t key = reader.read_unsigned_varint();
  const std::uint32_t version = reader.read_unsigned_varint();
  if (reader.failed() || frame != 1 || version > INT16_MAX)
    return fail(Errc::kCorrupt, "The value is not a valid metadata record.");
  const MessageDescriptor* type = find_type(MessageKind::kMetadataRecord, key);
  if (type == nullptr) return fail(Errc::kUnsupported, fmt::format("Unknown metadata id {}", key));
  TRY_ASSIGN(const std::string data, message_json(*type, static_cast<std::int16_t>(version), reader.rest()));
  return fmt::format(R"({{"type":"{}","version":{},"data":{}}})", capitals(type->name), version, data);
}

// What members of consumer groups tell each other is decoded too, and a transaction's state is named.
struct CoordinatorFields {
  bool is_of_consumers = false;

  std::optional<std::string> operator()(const kafka::FieldDescriptor& field, const void* member) {
    static constexpr std::array kStates = {"Empty",        "Ongoing",          "PrepareCommit",
                                           "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                           "Dead",         "PrepareEpochFence"};
    if (field.name == "transaction_status") {
      const int state = kafka::member_as<std::int8_t>(member);
      return state >= 0 && state < std::ssize(kStates) ? fmt::format("\"{}\"", kStates[state])
                                                       : fmt::format("\"{}\"", state);
    }
    if (field.name == "protocol_type") {
      const auto* type = kafka::member_value<std::string>(field, member);
      is_of_consumers = type != nullptr && *type == "consumer";
    }
    const bool is_subscription = field.name == "subscription";
    if (!is_of_consumers || field.type != kafka::FieldType::kBytes) return std::nullopt;
    const auto* type =
        kafka::find_message(is_subscription ? "ConsumerProtocolSubscription" : "ConsumerProtocolAssignment");
    const auto* bytes = kafka::member_value<base::Bytes>(field, member);
    if (bytes == nullptr) return std::nullopt;
    const auto text = versioned_json(*type, *bytes);
    return text ? std::optional(*text) : std::nullopt;
  }
};

Result<Decoded> coordinator_json(const Record& record, Coordinator owner) {
  ByteReader reader(record.key.value_or(ByteSpan()));
  const std::int16_t number = reader.read_int16();
  if (reader.failed()) return fail(Errc::kCorrupt, "The record key is missing or too short.");
  const MessageDescriptor* key_type = find_type(MessageKind::kCoordinatorKey, number, owner);
  const MessageDescriptor* value_type = find_type(MessageKind::kCoordinatorValue, number, owner);
  if (key_type == nullptr || value_type == nullptr)
    return Decoded{
        fmt::format("Unknown record type {} at offset {}, skipping.", number, record.offset.value())};
  TRY_ASSIGN(const std::string key, message_json(*key_type, 0, reader.rest()));
  Decoded decoded{fmt::format(R"({{"type":"{}","data":{}}})", number, key), "<DELETE>"};
  if (!record.value) return decoded;
  TRY_ASSIGN(const std::string value, versioned_json(*value_type, *record.value, CoordinatorFields()));
  decoded.value = fmt::format(R"({{"version":"{}","data":{}}})",
                              base::load_be<std::int16_t>(record.value->data()), value);
  return decoded;
}

Decoded decode_coordinator(const Record& record, Coordinator owner) {
  auto decoded = coordinator_json(record, owner);
  if (decoded) return std::move(*decoded);
  return {fmt::format("Error at offset {}, skipping. {}", record.offset.value(), decoded.error().what())};
}

}  // namespace

Result<Decoder> class_decoder(std::string_view of_keys, std::string_view of_values) {
  TRY_ASSIGN(const BytesText key, find_class(of_keys));
  TRY_ASSIGN(const BytesText value, find_class(of_values));
  return [key, value](const Record& record) {
    Decoded decoded;
    if (record.key) decoded.key = key(*record.key);
    if (record.value) decoded.value = value(*record.value);
    return decoded;
  };
}

Decoded decode_metadata(const Record& record) {
  const auto text = metadata_json(record);
  if (text) return {.value = *text};
  return {.value = fmt::format("Error at {}, skipping. {}", record.offset.value(), text.error().what())};
}

Decoded decode_group(const Record& record) { return decode_coordinator(record, Coordinator::kGroup); }
Decoded decode_transaction(const Record& record) {
  return decode_coordinator(record, Coordinator::kTransaction);
}
Decoded decode_share_state(const Record& record) { return decode_coordinator(record, Coordinator::kShare); }

std::string control_text(const Record& record) {
  // From kLeaderChange on: what it is called, and its message.
  static constexpr std::pair<const char*, const char*> kOfQuorum[] = {
      {"LeaderChange:", "LeaderChangeMessage"},
      {"SnapshotHeader", "SnapshotHeaderRecord"},
      {"SnapshotFooter", "SnapshotFooterRecord"},
      {"KRaftVersion", "KRaftVersionRecord"},
      {"KRaftVoters", "VotersRecord"}};
  const auto type = kafka::control_type(record);
  if (!type) {
    ByteReader key(record.key.value_or(ByteSpan()));
    key.skip(2);
    return fmt::format("controlType: UNKNOWN({})", key.read_int16());
  }
  const ByteSpan value = record.value.value_or(ByteSpan());
  ByteReader reader(value);
  const std::int16_t version = reader.read_int16();
  if (*type < kafka::ControlType::kLeaderChange) {
    const std::int32_t epoch = reader.read_int32();
    return fmt::format("endTxnMarker: {} coordinatorEpoch: {}",
                       *type == kafka::ControlType::kAbort ? "ABORT" : "COMMIT",
                       reader.failed() ? "<missing>" : std::to_string(epoch));
  }
  // The version is the first field of these.
  const auto& [title, message] =
      kOfQuorum[std::to_underlying(*type) - std::to_underlying(kafka::ControlType::kLeaderChange)];
  const auto text = message_json(*kafka::find_message(message), version, value);
  return fmt::format("{} {}", title, text ? *text : fmt::format("<{}>", text.error().what()));
}

}  // namespace penstock::dump
