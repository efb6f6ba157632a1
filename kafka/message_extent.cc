#include "kafka/message_extent.h"

#include <algorithm>
#include <utility>

#include "kafka/codec_cursor.h"

namespace penstock::kafka {

namespace {

// Returns 0 for the types whose size varies.
constexpr std::size_t fixed_size_of(FieldType type) {
  switch (type) {
    case FieldType::kBool:
    case FieldType::kInt8:
      return 1;
    case FieldType::kInt16:
    case FieldType::kUint16:
      return 2;
    case FieldType::kInt32:
    case FieldType::kUint32:
      return 4;
    case FieldType::kInt64:
    case FieldType::kFloat64:
      return 8;
    case FieldType::kUuid:
      return 16;
    case FieldType::kString:
    case FieldType::kBytes:
    case FieldType::kRecords:
    case FieldType::kStruct:
      break;
  }
  return 0;
}

// Follows the same layout as the decoder of codec_decode.cc, but checks only what it needs in order to go on.
class ExtentWalk {
 public:
  ExtentWalk(const MessageDescriptor& message, std::int16_t version, base::ByteSpan bytes,
             std::size_t entries_max)
      : reader_(bytes),
        version_(version),
        is_flexible_(message.is_flexible(version)),
        entries_max_(entries_max) {
    walk_struct(*message.root, 0);
    extent_.encoded_bytes = bytes.size() - reader_.remaining();
  }

  const MessageExtent& extent() const { return extent_; }

 private:
  // `names` is the length of the strings of the enclosing structs.
  void walk_struct(const StructDescriptor& type, std::size_t names) {
    for (const FieldDescriptor& field : type.fields) {
      if (field.versions.contains(version_) && !field.tagged.contains(version_)) walk_field(field, names);
    }
    if (is_flexible_) walk_tags(type, names);
  }

  void walk_tags(const StructDescriptor& type, std::size_t names) {
    for (std::uint32_t left = reader_.read_unsigned_varint(); left > 0 && !reader_.failed(); --left) {
      const std::uint32_t tag = reader_.read_unsigned_varint();
      const std::uint32_t size = reader_.read_unsigned_varint();
      const auto known = std::ranges::find_if(type.tagged, [&](const FieldDescriptor* field) {
        return std::cmp_equal(field->tag, tag) && field->tagged.contains(version_) &&
               field->versions.contains(version_);
      });
      if (known == type.tagged.end()) {
        reader_.read_span(size);
      } else {
        walk_field(**known, names);
      }
    }
  }

  void walk_field(const FieldDescriptor& field, std::size_t& names) {
    if (field.is_array) return walk_array(field, names);
    if (const std::size_t size = fixed_size_of(field.type); size > 0) {
      reader_.read_span(size);
    } else if (field.type == FieldType::kStruct) {
      if (!field.nullable.contains(version_) || reader_.read<std::int8_t>() == 1)
        walk_struct(*field.element, names);
    } else if (field.type == FieldType::kString) {
      names += skip_text(field);
    } else {
      skip_text(field);
    }
  }

  std::size_t skip_text(const FieldDescriptor& field) {
    const std::size_t length = read_length(field, field.type == FieldType::kString);
    reader_.read_span(length);
    if (field.type != FieldType::kRecords) extent_.text_bytes += length;
    return length;
  }

  void walk_array(const FieldDescriptor& field, std::size_t names) {
    const std::size_t count = read_length(field, false);
    const std::size_t size = fixed_size_of(field.type);
    if (size != 1) extent_.inherited_bytes += count * names;
    if (size > 0) {
      reader_.read_span(count * size);
      (size == 1 ? extent_.text_bytes : extent_.numbers) += count;
      return;
    }
    extent_.entries += count;
    if (extent_.entries > entries_max_) return reader_.fail("too many entries");
    for (std::size_t i = 0; i < count && !reader_.failed(); ++i) {
      if (field.type == FieldType::kStruct) {
        walk_struct(*field.element, names);
      } else {
        skip_text(field);
      }
    }
  }

  // Returns 0 for null.
  std::size_t read_length(const FieldDescriptor& field, bool is_short) {
    std::int64_t length = 0;
    if (is_flexible_ && !field.never_flexible) {
      length = std::int64_t{reader_.read_unsigned_varint()} - 1;
    } else {
      length = is_short ? reader_.read<std::int16_t>() : reader_.read<std::int32_t>();
    }
    if (std::cmp_greater(length, reader_.remaining())) reader_.fail("length exceeds the remaining bytes");
    return length < 0 || reader_.failed() ? 0 : static_cast<std::size_t>(length);
  }

  Cursor reader_;
  const std::int16_t version_;
  const bool is_flexible_;
  const std::size_t entries_max_;
  MessageExtent extent_;
};

}  // namespace

MessageExtent measure_message(const MessageDescriptor& message, std::int16_t version, base::ByteSpan bytes,
                              std::size_t entries_max) {
  return ExtentWalk(message, version, bytes, entries_max).extent();
}

}  // namespace penstock::kafka
