#include "cli/decode/proto_converter.h"

#include <algorithm>
#include <bit>
#include <cstdlib>

#include <fmt/format.h>

#include "cli/decode/logical_text.h"
#include "cli/decode/proto_fields.h"

namespace penstock::decode {
namespace {

using ProtoField = ProtoConverter::Field;

base::Result<> check_wire_types(const ProtoField& field, WireFields values) {
  for (const WireField& value : values) {
    if (value.type == wire_type_of(field) || (value.type == WireType::kSized && field.is_packable()))
      continue;
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("the payload does not have the schema's type {}", field.type_name()));
  }
  return {};
}

WireField last_of(WireFields values) { return values.empty() ? WireField{} : values.back(); }

// Of the fields of a oneof, only the last in the payload counts.
const ProtoField* chosen_field(const google::protobuf::OneofDescriptor& oneof, WireFields fields) {
  const ProtoField* chosen = nullptr;
  const char* position = nullptr;
  for (int i = 0; i < oneof.field_count(); ++i) {
    const WireFields values = occurrences_of(fields, oneof.field(i)->number());
    if (values.empty() || (chosen != nullptr && values.back().bytes.data() < position)) continue;
    chosen = oneof.field(i);
    position = values.back().bytes.data();
  }
  return chosen;
}

// Returns the text of a Timestamp, a Duration or a Confluent Decimal, unless it is out of range.
std::optional<std::string> well_known_text(std::string_view name, WireFields fields) {
  const WireField first = last_of(occurrences_of(fields, 1));
  if (name == "confluent.type.Decimal")
    return decimal_text(first.bytes, static_cast<std::int32_t>(last_of(occurrences_of(fields, 3)).bits));
  const auto seconds = static_cast<std::int64_t>(first.bits);
  const std::int64_t nanos = static_cast<std::int32_t>(last_of(occurrences_of(fields, 2)).bits);
  if (std::abs(nanos) > 999'999'999 || seconds == INT64_MIN) return std::nullopt;
  int digits = 9;
  std::int64_t ticks = nanos;
  for (; digits > 0 && ticks % 1000 == 0; digits -= 3) ticks /= 1000;
  if (name == "google.protobuf.Timestamp") {
    auto text = timestamp_text(seconds, ticks, digits);
    if (text) *text += 'Z';
    return text;
  }
  if (name != "google.protobuf.Duration" || (seconds < 0 && nanos > 0) || (seconds > 0 && nanos < 0))
    return std::nullopt;
  return fmt::format("{}{}{}s", seconds < 0 || nanos < 0 ? "-" : "", std::abs(seconds),
                     digits == 0 ? "" : fmt::format(".{:0{}}", std::abs(ticks), digits));
}

}  // namespace

base::Result<> ProtoConverter::convert(const Message& message, std::string_view payload) {
  const WireField whole{.bytes = payload};
  const base::Result<> done = write_message(message, {&whole, 1}, 0);
  if (done || field_ == nullptr) return done;
  return base::fail(done.error().context("field " + with_declared_names(field_->full_name())));
}

base::Result<> ProtoConverter::write_message(const Message& message, WireFields parts, int depth) {
  TRY_ASSIGN(const std::vector<WireField> fields, read_wire_fields(parts));
  out_.charge(fields.size() + static_cast<std::size_t>(message.field_count()));
  TRY(out_.check(depth));
  TRY_ASSIGN(const bool is_written, write_well_known(message, fields, depth));
  if (is_written) return {};
  out_.raw('{');
  TRY(write_fields(message, fields, depth));
  TRY(write_undeclared(message, fields, depth));
  out_.raw('}');
  return {};
}

base::Result<bool> ProtoConverter::write_well_known(const Message& message, WireFields fields, int depth) {
  const std::string_view name = message.full_name();
  if (!name.starts_with("google.protobuf.") && name != "confluent.type.Decimal") return false;
  for (const WireField& value : fields) {
    const Field* field = message.FindFieldByNumber(value.number);
    if (field == nullptr || !check_wire_types(*field, {&value, 1})) return false;
  }
  if (name == "google.protobuf.Any") return write_any(message, fields, depth);
  // A wrapper, a Struct, a ListValue and a Value are written as their only field.
  const Field* only = nullptr;
  if (name == "google.protobuf.Value" && message.oneof_decl_count() == 1) {
    only = chosen_field(*message.oneof_decl(0), fields);
  } else if (message.field_count() == 1 && (name.ends_with("Value") || name == "google.protobuf.Struct")) {
    only = message.field(0);
  }
  if (only != nullptr) {
    TRY(write_field(*only, occurrences_of(fields, only->number()), depth));
    return true;
  }
  const std::optional<std::string> text = well_known_text(name, fields);
  if (text) out_.quoted(*text);
  return text.has_value();
}

base::Result<bool> ProtoConverter::write_any(const Message& message, WireFields fields, int depth) {
  const std::string_view url = last_of(occurrences_of(fields, 1)).bytes;
  const Message* packed =
      message.file()->pool()->FindMessageTypeByName(std::string(url.substr(url.rfind('/') + 1)));
  if (packed == nullptr) return false;
  out_.raw("{\"@type\":");
  TRY(out_.string(url));
  out_.key("value");
  const WireField value = last_of(occurrences_of(fields, 2));
  TRY(write_message(*packed, {&value, 1}, depth + 1));
  out_.raw('}');
  return true;
}

base::Result<> ProtoConverter::write_fields(const Message& message, WireFields fields, int depth) {
  const Field* outer = field_;
  const Field* chosen = nullptr;
  for (int i = 0; i < message.field_count(); ++i) {
    const Field& field = *message.field(i);
    const auto* oneof = field.containing_oneof();
    // The fields of a oneof are consecutive.
    if (oneof != nullptr && oneof->field(0) == &field) chosen = chosen_field(*oneof, fields);
    const WireFields values = occurrences_of(fields, field.number());
    if (oneof != nullptr ? chosen != &field : values.empty() && field.has_presence()) continue;
    field_ = &field;
    out_.key(declared_name(field));
    TRY(write_field(field, values, depth));
  }
  field_ = outer;
  return {};
}

base::Result<> ProtoConverter::write_undeclared(const Message& message, WireFields fields, int depth) {
  while (!fields.empty()) {
    const std::int32_t number = fields.front().number;
    const WireFields values = occurrences_of(fields, number);
    fields = fields.subspan(values.size());
    if (message.FindFieldByNumber(number) != nullptr) continue;
    if (const Field* extension = message.file()->pool()->FindExtensionByNumber(&message, number)) {
      out_.key("[" + extension->full_name() + "]");
      TRY(write_field(*extension, values, depth));
      continue;
    }
    has_unknown_fields_ = true;
    TRY(out_.check(depth + 1));
    out_.key(std::to_string(number));
    out_.raw('[');
    for (const WireField& value : values) {
      out_.next_item();
      if (value.type == WireType::kSized || value.type == WireType::kGroup) {
        out_.base64(value.bytes);
      } else {
        out_.number(value.bits);
      }
    }
    out_.raw(']');
  }
  return {};
}

base::Result<> ProtoConverter::write_field(const Field& field, WireFields values, int depth) {
  TRY(out_.check(depth + 1));
  TRY(check_wire_types(field, values));
  if (field.is_map()) return write_map(*field.message_type(), values, depth + 1);
  if (field.is_repeated()) return write_list(field, values, depth + 1);
  if (field.message_type() != nullptr) return write_message(*field.message_type(), values, depth + 1);
  return write_scalar(field, last_of(values));
}

base::Result<> ProtoConverter::write_list(const Field& field, WireFields values, int depth) {
  out_.raw('[');
  for (const WireField& value : values) {
    if (value.type != WireType::kSized || !field.is_packable()) {
      TRY(out_.check(depth));
      out_.next_item();
      TRY(field.message_type() != nullptr ? write_message(*field.message_type(), {&value, 1}, depth + 1)
                                          : write_scalar(field, value));
      continue;
    }
    WireField item{.type = wire_type_of(field)};
    for (PayloadReader packed(value.bytes); !packed.rest().empty();) {
      TRY(out_.check(depth));
      TRY(read_wire_value(packed, item));
      out_.next_item();
      TRY(write_scalar(field, item));
    }
  }
  out_.raw(']');
  return {};
}

base::Result<> ProtoConverter::write_map(const Message& entry, WireFields values, int depth) {
  const Field& key_field = *entry.field(0);
  const bool has_text_keys = key_field.type() == Field::TYPE_STRING;
  out_.raw('{');
  for (const WireField& value : values) {
    TRY_ASSIGN(const std::vector<WireField> fields, read_wire_fields({&value, 1}));
    const WireFields keys = occurrences_of(fields, 1);
    TRY(check_wire_types(key_field, keys));
    if (!fields.empty() && fields.back().number > 2) has_unknown_fields_ = true;
    out_.next_item();
    if (!has_text_keys) out_.raw('"');
    TRY(write_scalar(key_field, last_of(keys)));
    out_.raw(has_text_keys ? ":" : "\":");
    TRY(write_field(*entry.field(1), occurrences_of(fields, 2), depth));
  }
  out_.raw('}');
  return {};
}

base::Result<> ProtoConverter::write_scalar(const Field& field, const WireField& value) {
  const auto low = static_cast<std::uint32_t>(value.bits);
  const auto low_signed = static_cast<std::int32_t>(low);
  switch (field.cpp_type()) {
    case Field::CPPTYPE_STRING:
      if (field.type() == Field::TYPE_STRING) return out_.string(value.bytes);
      out_.base64(value.bytes);
      break;
    case Field::CPPTYPE_INT32:
      out_.number(field.type() == Field::TYPE_SINT32 ? from_zigzag(low) : std::int64_t{low_signed});
      break;
    case Field::CPPTYPE_INT64:
      out_.number(field.type() == Field::TYPE_SINT64 ? from_zigzag(value.bits)
                                                     : static_cast<std::int64_t>(value.bits));
      break;
    case Field::CPPTYPE_UINT32:
      out_.number(std::uint64_t{low});
      break;
    case Field::CPPTYPE_UINT64:
      out_.number(value.bits);
      break;
    case Field::CPPTYPE_FLOAT:
      out_.number(std::bit_cast<float>(low));
      break;
    case Field::CPPTYPE_DOUBLE:
      out_.number(std::bit_cast<double>(value.bits));
      break;
    case Field::CPPTYPE_BOOL:
      out_.raw(value.bits != 0 ? "true" : "false");
      break;
    case Field::CPPTYPE_ENUM:
      if (field.enum_type()->full_name() == "google.protobuf.NullValue") {
        out_.raw("null");
      } else if (const auto* symbol = field.enum_type()->FindValueByNumber(low_signed)) {
        out_.quoted(symbol->name());
      } else {
        out_.number(std::int64_t{low_signed});
      }
      break;
    case Field::CPPTYPE_MESSAGE:
      break;
  }
  return {};
}

}  // namespace penstock::decode
