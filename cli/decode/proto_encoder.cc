#include "cli/decode/proto_encoder.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/decode/exact_number.h"
#include "cli/decode/json_scalars.h"
#include "cli/decode/logical_values.h"
#include "cli/decode/payload_writer.h"
#include "cli/decode/proto_fields.h"

namespace penstock::decode {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

const FieldDescriptor* find_proto_field(const Descriptor& message, const std::string& name) {
  if (const FieldDescriptor* field = message.FindFieldByName(name)) return field;
  if (name.starts_with('[') && name.ends_with(']'))
    return message.file()->pool()->FindExtensionByPrintableName(&message, name.substr(1, name.size() - 2));
  const FieldDescriptor* by_json_name = nullptr;
  for (int i = 0; i < message.field_count(); ++i) {
    if (declared_name(*message.field(i)) == name) return message.field(i);
    if (message.field(i)->json_name() == name) by_json_name = message.field(i);
  }
  return by_json_name;
}

// For all other fields, null means that the field is not set.
bool can_hold_null(const FieldDescriptor& field) {
  if (field.enum_type() != nullptr) return field.enum_type()->full_name() == "google.protobuf.NullValue";
  return field.message_type() != nullptr && field.message_type()->full_name() == "google.protobuf.Value";
}

bool is_well_known(const Descriptor& message) {
  return message.full_name().starts_with("google.protobuf.") ||
         message.full_name() == "confluent.type.Decimal";
}

// A wrapper, a Struct, a ListValue and a Value are given as their only field.
const FieldDescriptor* only_field_of(const Descriptor& message, const JsonValue& value) {
  constexpr int kValueFieldByJsonKind[] = {1, 4, 2, 3, 6, 5};
  const std::string_view name = message.full_name();
  if (!name.starts_with("google.protobuf.")) return nullptr;
  if (name == "google.protobuf.Value")
    return message.FindFieldByNumber(kValueFieldByJsonKind[static_cast<int>(value.kind)]);
  return message.field_count() == 1 && (name.ends_with("Value") || name == "google.protobuf.Struct")
             ? message.field(0)
             : nullptr;
}

template <typename Integer>
Matched<std::uint64_t> integer_bits(const JsonValue& value, bool is_zigzag = false) {
  TRY_ASSIGN(const Integer integer, integer_of<Integer>(value));
  return is_zigzag ? to_zigzag(static_cast<std::int64_t>(integer)) : static_cast<std::uint64_t>(integer);
}

Matched<std::uint64_t> enum_bits(const FieldDescriptor& field, const JsonValue& value) {
  if (value.is_null() && can_hold_null(field)) return 0U;
  const auto& type = *field.enum_type();
  if (const auto* symbol = value.is_string() ? type.FindValueByName(std::string(value.text)) : nullptr)
    return static_cast<std::uint64_t>(symbol->number());
  if (value.is_number()) {
    TRY_ASSIGN(const std::int32_t number, integer_of<std::int32_t>(value));
    // A proto2 parser treats a field with an undeclared number as not set.
    const bool is_open = field.file()->syntax() == google::protobuf::FileDescriptor::SYNTAX_PROTO3;
    if (is_open || type.FindValueByNumber(number) != nullptr) return static_cast<std::uint64_t>(number);
  }
  return expected_at(value, "a value of the enum " + type.full_name());
}

// REQUIRES: the field is not a string, bytes or a message.
Matched<std::uint64_t> scalar_bits(const FieldDescriptor& field, const JsonValue& value) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return integer_bits<std::int32_t>(value, field.type() == FieldDescriptor::TYPE_SINT32);
    case FieldDescriptor::CPPTYPE_INT64:
      return integer_bits<std::int64_t>(value, field.type() == FieldDescriptor::TYPE_SINT64);
    case FieldDescriptor::CPPTYPE_UINT32:
      return integer_bits<std::uint32_t>(value);
    case FieldDescriptor::CPPTYPE_UINT64:
      return integer_bits<std::uint64_t>(value);
    case FieldDescriptor::CPPTYPE_FLOAT: {
      TRY_ASSIGN(const float real, real_of<float>(value));
      return std::bit_cast<std::uint32_t>(real);
    }
    case FieldDescriptor::CPPTYPE_DOUBLE: {
      TRY_ASSIGN(const double real, real_of<double>(value));
      return std::bit_cast<std::uint64_t>(real);
    }
    case FieldDescriptor::CPPTYPE_ENUM:
      return enum_bits(field, value);
    default:
      if (!value.is_boolean()) return expected_at(value, "true or false");
      return value.is_true() ? 1U : 0U;
  }
}

class ProtoEncoder {
 public:
  explicit ProtoEncoder(std::string& out) : out_(out) {}

  base::Result<> encode(const Descriptor& message, const JsonValue& value) {
    return budget_.finish(value, write_message(message, value, 0));
  }

 private:
  // timestamp.proto and duration.proto specify these ranges.
  static constexpr std::int64_t kTimestampSecondsMin = -62'135'596'800;
  static constexpr std::int64_t kTimestampSecondsMax = 253'402'300'799;
  static constexpr std::int64_t kDurationSecondsMax = 315'576'000'000;

  struct GivenField {
    const FieldDescriptor* field;
    const JsonValue* value;
  };

  Matched<> write_message(const Descriptor& message, const JsonValue& value, int depth) {
    TRY(budget_.spend(value, 0, 1 + static_cast<std::size_t>(message.field_count()) / 16));
    // Protobuf's parsers have the same limit.
    if (depth >= kNestingMax)
      return mismatch_at(value, fmt::format("the value is nested more than {} levels deep", kNestingMax));
    if (const FieldDescriptor* only = only_field_of(message, value)) return write_field(*only, value, depth);
    const std::string_view name = message.full_name();
    if (name == "google.protobuf.Any" && value.find("@type") != nullptr)
      return write_any(message, value, depth);
    if (value.is_object()) return write_fields(message, value, depth);
    if (name == "google.protobuf.Timestamp") return write_timestamp(value);
    if (name == "google.protobuf.Duration") return write_duration(value);
    if (name == "google.protobuf.FieldMask") return write_field_mask(value);
    if (name == "confluent.type.Decimal") return write_decimal(value);
    return expected_at(value, "an object");
  }

  Matched<> write_fields(const Descriptor& message, const JsonValue& object, int depth,
                         const JsonValue* skipped = nullptr) {
    std::vector<GivenField> given;
    given.reserve(object.items.size());
    std::vector<const JsonValue*> by_oneof(static_cast<std::size_t>(message.oneof_decl_count()));
    for (const JsonValue& value : object.items) {
      if (&value == skipped) continue;
      const FieldDescriptor* field = find_proto_field(message, std::string(value.name));
      if (field == nullptr) return mismatch_at(value, message.full_name() + " has no such field");
      if (value.is_null() && (field->is_repeated() || !can_hold_null(*field))) continue;
      given.push_back({field, &value});
      const auto* oneof = field->real_containing_oneof();
      if (oneof == nullptr) continue;
      if (const JsonValue* other = std::exchange(by_oneof[static_cast<std::size_t>(oneof->index())], &value))
        return mismatch_at(value,
                           fmt::format("the oneof {} already has the field {}", oneof->name(), other->name));
    }
    const auto number_of = [](const GivenField& one) { return one.field->number(); };
    std::ranges::sort(given, {}, number_of);
    if (const auto twice = std::ranges::adjacent_find(given, {}, number_of); twice != given.end())
      return mismatch_at(*twice->value, fmt::format("it is also given as {}", std::next(twice)->value->name));
    for (int i = 0; i < message.field_count(); ++i) {
      const FieldDescriptor& field = *message.field(i);
      if (field.is_required() && !std::ranges::binary_search(given, field.number(), {}, number_of))
        return missing_at(object, declared_name(field));
    }
    for (const auto& [field, value] : given) TRY(write_field(*field, *value, depth));
    return {};
  }

  Matched<> write_field(const FieldDescriptor& field, const JsonValue& value, int depth) {
    if (field.is_map()) return write_map(field, value, depth + 1);
    if (!field.is_repeated()) return write_tagged(field, value, depth, !field.has_presence());
    if (!value.is_array()) return expected_at(value, "an array");
    if (!field.is_packed() || value.items.empty()) {
      for (const JsonValue& item : value.items) TRY(write_tagged(field, item, depth));
      return {};
    }
    const std::size_t start = begin_sized(field.number());
    for (const JsonValue& item : value.items) {
      TRY_ASSIGN(const std::uint64_t bits, scalar_bits(field, item));
      write_bits(wire_type_of(field), bits);
    }
    end_sized(start);
    return {};
  }

  Matched<> write_map(const FieldDescriptor& field, const JsonValue& object, int depth) {
    if (!object.is_object()) return expected_at(object, "an object");
    const FieldDescriptor& key_field = *field.message_type()->field(0);
    std::set<std::string> encoded_keys;  // "1" and "01" are the same integer.
    for (const JsonValue& value : object.items) {
      const bool is_boolean =
          key_field.type() == FieldDescriptor::TYPE_BOOL && (value.name == "true" || value.name == "false");
      const JsonValue key{.kind = is_boolean ? JsonKind::kBoolean : JsonKind::kString, .text = value.name};
      const std::size_t start = begin_sized(field.number());
      if (const Matched<> done = write_tagged(key_field, key, depth); !done)
        return mismatch_at(value, "invalid key: " + done.error().why);
      if (key_field.type() != FieldDescriptor::TYPE_STRING && !encoded_keys.insert(out_.substr(start)).second)
        return mismatch_at(value, "the map already has this key");
      TRY(write_tagged(*field.message_type()->field(1), value, depth));
      end_sized(start);
    }
    return {};
  }

  Matched<> write_tagged(const FieldDescriptor& field, const JsonValue& value, int depth,
                         bool omits_default = false) {
    const WireType type = wire_type_of(field);
    if (type == WireType::kGroup) {
      write_tag(field.number(), type);
      TRY(write_message(*field.message_type(), value, depth + 1));
      write_tag(field.number(), WireType::kGroupEnd);
    } else if (field.message_type() != nullptr) {
      const std::size_t start = begin_sized(field.number());
      TRY(write_message(*field.message_type(), value, depth + 1));
      end_sized(start);
    } else if (field.type() == FieldDescriptor::TYPE_STRING) {
      if (!value.is_string()) return expected_at(value, "a string");
      if (!omits_default || !value.text.empty()) write_sized(field.number(), value.text);
    } else if (type == WireType::kSized) {
      TRY_ASSIGN(const std::string bytes, bytes_of(value));
      if (!omits_default || !bytes.empty()) write_sized(field.number(), bytes);
    } else {
      TRY_ASSIGN(const std::uint64_t bits, scalar_bits(field, value));
      if (omits_default && bits == 0) return {};
      write_tag(field.number(), type);
      write_bits(type, bits);
    }
    return {};
  }

  Matched<> write_any(const Descriptor& any, const JsonValue& object, int depth) {
    const std::string_view url = object.string_at("@type");
    if (!url.contains('/'))
      return expected_at(*object.find("@type"), "a URL such as \"type.googleapis.com/shop.Order\"");
    const Descriptor* packed =
        any.file()->pool()->FindMessageTypeByName(std::string(url.substr(url.rfind('/') + 1)));
    if (packed == nullptr)
      return expected_at(*object.find("@type"), "a message of the schema or its imports");
    const JsonValue* value = object.find("value");
    // The decoder nests every message in `value`. Protobuf's JSON mapping nests only its well-known types.
    const bool is_nested =
        value != nullptr && object.items.size() == 2 && (value->is_object() || is_well_known(*packed));
    write_sized(1, url);
    const std::size_t start = begin_sized(2);
    TRY(is_nested ? write_message(*packed, *value, depth + 1)
                  : write_fields(*packed, object, depth + 1, object.find("@type")));
    end_sized(start);
    return {};
  }

  Matched<> write_timestamp(const JsonValue& value) {
    const auto time = parse_timestamp(value.text);
    if (!time || !time->has_zone)
      return expected_at(value, "a time with a zone, such as \"2024-02-29T13:00:00Z\"");
    if (time->seconds < kTimestampSecondsMin || time->seconds > kTimestampSecondsMax)
      return expected_at(value, "a time in the years 1 to 9999");
    write_unless_zero(1, time->seconds);
    write_unless_zero(2, time->nanos);
    return {};
  }

  Matched<> write_duration(const JsonValue& value) {
    const std::string_view text = value.text;
    const auto number =
        text.ends_with('s') ? ExactNumber::parse(text.substr(0, text.size() - 1)) : std::nullopt;
    if (!number || number->exponent < -9 || number->precision(0) > 18)
      return expected_at(value, "a duration such as \"1.5s\"");
    const std::string nanos = std::string(10, '0') + number->digits +
                              std::string(static_cast<std::size_t>(number->exponent + 9), '0');
    const std::int64_t sign = number->is_negative ? -1 : 1;
    const std::int64_t seconds = std::stoll(nanos.substr(0, nanos.size() - 9));
    if (seconds > kDurationSecondsMax) return expected_at(value, "a duration of at most 10,000 years");
    write_unless_zero(1, sign * seconds);
    write_unless_zero(2, sign * std::stoll(nanos.substr(nanos.size() - 9)));
    return {};
  }

  // The paths are in camel case in JSON, and in snake case in the message.
  Matched<> write_field_mask(const JsonValue& value) {
    if (!value.is_string()) return expected_at(value, "paths such as \"id,address.zipCode\"");
    for (const std::string& path : base::split_list(value.text)) {
      std::string snake_case;
      for (const char letter : path) {
        const bool is_upper = letter >= 'A' && letter <= 'Z';
        if (is_upper) snake_case += '_';
        snake_case += is_upper ? static_cast<char>(letter - 'A' + 'a') : letter;
      }
      write_sized(1, snake_case);
    }
    return {};
  }

  Matched<> write_decimal(const JsonValue& value) {
    const auto number = ExactNumber::parse(value.text);
    const auto bytes = number && std::abs(number->written_scale) <= 1000
                           ? number->unscaled_bytes(number->written_scale)
                           : std::nullopt;
    if (!bytes) return expected_at(value, "a decimal such as \"12.5\"");
    write_sized(1, *bytes);
    write_unless_zero(3, number->written_scale);
    return {};
  }

  void write_tag(int number, WireType type) {
    append_varint(out_, static_cast<std::uint64_t>(number) << 3 | static_cast<std::uint64_t>(type));
  }

  void write_bits(WireType type, std::uint64_t bits) {
    if (type == WireType::kVarint) return append_varint(out_, bits);
    if (type == WireType::kFixed64) return append_little_endian(out_, bits);
    append_little_endian(out_, static_cast<std::uint32_t>(bits));
  }

  void write_unless_zero(int number, std::int64_t value) {
    if (value == 0) return;
    write_tag(number, WireType::kVarint);
    append_varint(out_, static_cast<std::uint64_t>(value));
  }

  void write_sized(int number, std::string_view bytes) {
    write_tag(number, WireType::kSized);
    append_varint(out_, bytes.size());
    out_ += bytes;
  }

  // Returns the position at which end_sized() inserts the length.
  std::size_t begin_sized(int number) {
    write_tag(number, WireType::kSized);
    return out_.size();
  }

  void end_sized(std::size_t start) {
    std::string length;
    append_varint(length, out_.size() - start);
    out_.insert(start, length);
  }

  std::string& out_;
  MatchBudget budget_;
};

}  // namespace

base::Result<> append_proto(const Descriptor& message, const JsonValue& value, std::string& out) {
  return ProtoEncoder(out).encode(message, value);
}

}  // namespace penstock::decode
