#include "cli/dump/message_json.h"

#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "base/base64.h"
#include "base/uuid.h"
#include "kafka/codec_fields.h"
#include "kafka/message_registry.h"

namespace penstock::dump {

using kafka::FieldDescriptor;
using kafka::FieldType;

namespace {

// "topicId" of "topic_id".
std::string camel_case(std::string_view name) {
  std::string text = name.starts_with("kraft_") ? "kRaft" : "";
  for (std::size_t at = text.size(); at < name.size(); ++at) {
    const bool begins_word = name[at] == '_' && at + 1 < name.size();
    text += begins_word ? static_cast<char>(std::toupper(name[++at])) : name[at];
  }
  return text;
}

std::string message_text_of(const std::string& value) {
  constexpr std::string_view kSpecial = "\"\\\b\t\n\f\r";
  constexpr std::string_view kEscaped = "\"\\btnfr";
  std::string text = "\"";
  for (const char one : value) {
    if (const std::size_t at = kSpecial.find(one); at != std::string_view::npos) {
      text += {'\\', kEscaped[at]};
    } else if (static_cast<unsigned char>(one) < ' ') {
      text += fmt::format("\\u{:04X}", static_cast<int>(one));
    } else {
      text += one;
    }
  }
  return text + '"';
}
std::string message_text_of(const base::Bytes& value) {
  return message_text_of(base::encode_base64(base::as_text(value)));
}
std::string message_text_of(const base::Uuid& value) { return message_text_of(value.to_string()); }
std::string message_text_of(bool value) { return value ? "true" : "false"; }
std::string message_text_of(double value) {
  return std::isfinite(value) ? double_text(value) : message_text_of(double_text(value));
}
std::string message_text_of(std::integral auto value) { return std::to_string(value); }

template <typename T>
std::string plain_text(const FieldDescriptor& field, const void* member) {
  if (!field.is_array) {
    const T* value = kafka::member_value<T>(field, member);
    return value == nullptr ? "null" : message_text_of(*value);
  }
  const auto* values = kafka::member_value<std::vector<T>>(field, member);
  if (values == nullptr) return "null";
  std::string text = "[";
  for (const T& value : *values) text += (text.size() == 1 ? "" : ",") + message_text_of(value);
  return text + "]";
}

// It goes as deep as the schema does, whatever the bytes were.
struct Writer {
  std::int16_t version;
  const FieldText& special;

  std::string object(const kafka::StructDescriptor& type, const void* value) const {
    std::string text = "{";
    for (const FieldDescriptor& field : type.fields) {
      if (!field.versions.contains(version)) continue;
      if (field.tagged.contains(version) && kafka::is_default(field, value)) continue;
      const void* member = kafka::member_of(field, value);
      const auto own = special ? special(field, member) : std::nullopt;
      text += fmt::format("{}\"{}\":{}", text.size() == 1 ? "" : ",", camel_case(field.name),
                          own ? *own : any(field, member));
    }
    return text + "}";
  }

  std::string nested(const FieldDescriptor& field, const void* member) const {
    const void* value = field.ops->get(member);
    if (value == nullptr) return "null";
    if (!field.is_array) return object(*field.element, value);
    const auto* first = static_cast<const std::uint8_t*>(field.ops->data(value));
    std::string text = "[";
    for (std::size_t i = 0; i < field.ops->count(value); ++i)
      text += (i == 0 ? "" : ",") + object(*field.element, first + i * field.element->size);
    return text + "]";
  }

  std::string any(const FieldDescriptor& field, const void* member) const {
    switch (field.type) {
      case FieldType::kBool:
        return plain_text<bool>(field, member);
      case FieldType::kInt8:
        return plain_text<std::int8_t>(field, member);
      case FieldType::kInt16:
        return plain_text<std::int16_t>(field, member);
      case FieldType::kUint16:
        return plain_text<std::uint16_t>(field, member);
      case FieldType::kInt32:
        return plain_text<std::int32_t>(field, member);
      case FieldType::kUint32:
        return plain_text<std::uint32_t>(field, member);
      case FieldType::kInt64:
        return plain_text<std::int64_t>(field, member);
      case FieldType::kFloat64:
        return plain_text<double>(field, member);
      case FieldType::kUuid:
        return plain_text<base::Uuid>(field, member);
      case FieldType::kString:
        return plain_text<std::string>(field, member);
      case FieldType::kBytes:
        return plain_text<base::Bytes>(field, member);
      case FieldType::kStruct:
        return nested(field, member);
      case FieldType::kRecords:
        break;  // Only requests and responses have them.
    }
    return "null";
  }
};

}  // namespace

std::string double_text(double number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number > 0 ? "Infinity" : "-Infinity";
  const bool is_plain = number == 0 || (std::abs(number) >= 1e-3 && std::abs(number) < 1e7);
  char buffer[64];
  const std::string text(buffer,
                         std::to_chars(buffer, std::end(buffer), number,
                                       is_plain ? std::chars_format::fixed : std::chars_format::scientific)
                             .ptr);
  std::string digits = text.substr(0, text.find('e'));
  if (!digits.contains('.')) digits += ".0";
  return is_plain ? digits : fmt::format("{}E{}", digits, std::stoi(text.substr(text.find('e') + 1)));
}

base::Result<std::string> message_json(const kafka::MessageDescriptor& type, std::int16_t version,
                                       base::ByteSpan bytes, const FieldText& special) {
  kafka::AnyMessage message(type);
  base::ByteReader reader(bytes);
  TRY(message.decode(reader, version));
  return Writer{version, special}.object(*type.root, message.get());
}

}  // namespace penstock::dump
