#include "cli/decode/avro_encoder.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/decode/avro_scalars.h"
#include "cli/decode/json_scalars.h"
#include "cli/decode/logical_values.h"
#include "cli/decode/payload_writer.h"

namespace penstock::decode {
namespace {

// A union tries its branches in this order, so that a value decodes to the JSON that it was encoded from.
enum class BranchFit { kExact, kLossless, kConverted, kNone };

BranchFit branch_fit(const AvroType& type, const JsonValue& value) {
  using enum BranchFit;
  const auto when = [](bool fits, BranchFit fit) { return fits ? fit : kNone; };
  switch (type.kind) {
    case AvroKind::kNull:
      return when(value.is_null(), kExact);
    case AvroKind::kBoolean:
      return when(value.is_boolean(), kExact);
    case AvroKind::kInt:
    case AvroKind::kLong:
      if (type.logical != AvroLogical::kNone) return when(value.is_number() || value.is_string(), kConverted);
      if (!value.is_number()) return kNone;
      return value.text.find_first_of(".eE") == std::string::npos && value.text != "-0" ? kExact : kConverted;
    case AvroKind::kDouble:
      return value.is_number() ? kLossless : when(is_non_finite(value), kConverted);
    case AvroKind::kFloat:
      return when(value.is_number() || is_non_finite(value), kConverted);
    case AvroKind::kBytes:
    case AvroKind::kFixed:
      if (type.logical == AvroLogical::kDuration) return when(value.is_object(), kConverted);
      return when(value.is_string() || (value.is_number() && type.logical == AvroLogical::kDecimal),
                  kConverted);
    case AvroKind::kEnum:
      return when(value.is_string(), kExact);
    case AvroKind::kString:
      return when(value.is_string(), kLossless);
    case AvroKind::kRecord:
      return when(value.is_object(), value.items.size() == type.children.size() ? kExact : kConverted);
    case AvroKind::kMap:
      return when(value.is_object(), kLossless);
    case AvroKind::kArray:
      return when(value.is_array(), kExact);
    case AvroKind::kUnion:
      return kConverted;
  }
  return kNone;
}

std::string one_of_names(std::span<const std::string> names) {
  const std::size_t shown = std::min<std::size_t>(names.size(), 10);
  return fmt::format("one of [{}{}]", fmt::join(names.first(shown), ", "),
                     shown < names.size() ? ", ..." : "");
}

// Returns the number of fields if none has the name.
std::size_t field_position(const AvroType& record, std::string_view name) {
  // Most names differ in length, so a short search is faster than a hash.
  constexpr std::size_t kSearchedMax = 24;
  if (record.fields.size() <= kSearchedMax)
    return static_cast<std::size_t>(std::ranges::find(record.fields, name, &AvroField::name) -
                                    record.fields.begin());
  const auto found = record.positions.find(name);
  return found == record.positions.end() ? record.fields.size() : found->second;
}

class AvroEncoder {
 public:
  AvroEncoder(const AvroTypes& types, bool is_avro_json, std::string& out)
      : types_(types), is_avro_json_(is_avro_json), out_(out) {
    given_.reserve(64);
  }

  // In the plain form, this returns whether a value could be read as naming its branch.
  bool has_named_branch() const { return has_named_branch_; }
  // After encode(), watched_value() returns the value that wrote the byte at this offset.
  void watch(std::size_t offset) { watched_offset_ = offset; }
  const JsonValue* watched_value() const { return watched_value_; }

  base::Result<> encode(const JsonValue& value, bool has_schema_id) {
    // Confluent's serializers write a root of type bytes without its length.
    const AvroType& root = types_.table[types_.root];
    const bool is_bare = has_schema_id && root.kind == AvroKind::kBytes;
    const Matched<> done = is_bare ? write_bytes(root, value, false) : write(root, value, 0);
    return budget_.finish(value, ambiguity_ ? std::unexpected(*ambiguity_) : done);
  }

 private:
  const AvroType& child(const AvroType& type, std::size_t index) const {
    return types_.table[type.children[index]];
  }

  Matched<> write(const AvroType& type, const JsonValue& value, int depth) {
    TRY(budget_.spend(value, depth, 1 + type.children.size() + type.size_bytes / 32));
    if (out_.size() > kPayloadBytesMax)
      return mismatch_at(value, fmt::format("the payload exceeds {} MiB", kPayloadBytesMax >> 20));
    if (out_.size() <= watched_offset_ && !is_in_default_) watched_value_ = &value;
    switch (type.kind) {
      case AvroKind::kNull:
        if (!value.is_null()) return expected_at(value, "null");
        return {};
      case AvroKind::kBoolean:
        if (!value.is_boolean()) return expected_at(value, "true or false");
        out_ += static_cast<char>(value.is_true());
        return {};
      case AvroKind::kInt:
      case AvroKind::kLong: {
        if (is_avro_json_ && !value.is_number()) return expected_at(value, "an integer");
        TRY_ASSIGN(const std::int64_t integer, avro_integer_of(type, value));
        append_zigzag(out_, integer);
        return {};
      }
      case AvroKind::kFloat:
        return write_real<float>(value);
      case AvroKind::kDouble:
        return write_real<double>(value);
      case AvroKind::kBytes:
      case AvroKind::kFixed:
        return write_bytes(type, value, type.kind == AvroKind::kBytes);
      case AvroKind::kString:
        if (!value.is_string()) return expected_at(value, "a string");
        if (type.logical == AvroLogical::kUuid && !parse_uuid(value.text))
          return expected_at(value, "a UUID");
        write_text(value.text);
        return {};
      case AvroKind::kEnum: {
        const auto symbol = type.positions.find(value.text);
        if (!value.is_string() || symbol == type.positions.end())
          return expected_at(value, one_of_names(type.names));
        append_zigzag(out_, static_cast<std::int64_t>(symbol->second));
        return {};
      }
      case AvroKind::kRecord:
        return write_record(type, value, depth);
      case AvroKind::kArray:
      case AvroKind::kMap:
        return write_block(type, value, depth);
      case AvroKind::kUnion:
        if (is_in_default_) return write_first_branch(type, value, depth);
        return is_avro_json_ ? write_named_branch(type, value, depth) : write_union(type, value, depth);
    }
    return {};
  }

  void write_text(std::string_view text) {
    append_zigzag(out_, std::ssize(text));
    out_ += text;
  }

  template <typename Real>
  Matched<> write_real(const JsonValue& value) {
    if (value.is_string() && !is_non_finite(value)) return expected_at(value, "a number");
    TRY_ASSIGN(const Real real, real_of<Real>(value));
    append_little_endian(out_, real);
    return {};
  }

  Matched<> write_bytes(const AvroType& type, const JsonValue& value, bool has_length) {
    TRY_ASSIGN(const std::string bytes,
               is_in_default_ || is_avro_json_ ? avro_json_bytes_of(value) : avro_bytes_of(type, value));
    if (type.kind == AvroKind::kFixed && bytes.size() != type.size_bytes)
      return mismatch_at(value, fmt::format("expected {} bytes, but got {}", type.size_bytes, bytes.size()));
    // A default can be empty, which Java's BigInteger rejects.
    if (type.logical == AvroLogical::kDecimal && bytes.empty())
      return expected_at(value, "a decimal of at least one byte");
    if (has_length) append_zigzag(out_, std::ssize(bytes));
    out_ += bytes;
    return {};
  }

  Matched<> write_record(const AvroType& type, const JsonValue& value, int depth) {
    if (!value.is_object()) return expected_at(value, "an object");
    const std::size_t start = given_.size();
    Matched<> done = match_fields(type, value);
    if (done) done = write_fields(type, value, start, depth);
    given_.resize(start);
    return done;
  }

  // Appends an entry to given_ for each field of the record.
  Matched<> match_fields(const AvroType& type, const JsonValue& object) {
    const std::size_t start = given_.size();
    given_.resize(start + type.fields.size());
    std::size_t position = 0;
    for (const JsonValue& field : object.items) {
      // Most fields follow the same field as in the schema, and then need no lookup.
      if (position == type.fields.size() || type.fields[position].name != field.name) {
        position = field_position(type, field.name);
        if (position == type.fields.size()) return mismatch_at(field, type.full_name + " has no such field");
      }
      given_[start + position++] = &field;
    }
    return {};
  }

  Matched<> write_fields(const AvroType& type, const JsonValue& value, std::size_t given_start, int depth) {
    for (std::size_t i = 0; i < type.fields.size(); ++i) {
      const AvroField& field = type.fields[i];
      if (const JsonValue* given = given_[given_start + i]) {
        TRY(write(child(type, i), *given, depth + 1));
        continue;
      }
      if (!field.default_value) return missing_at(value, field.name);
      const bool was_in_default = std::exchange(is_in_default_, true);
      Matched<> done = write(child(type, i), field.default_value->root(), depth + 1);
      is_in_default_ = was_in_default;
      if (done) continue;
      if (was_in_default) return done;
      return std::unexpected(
          Mismatch{&value, "it is missing, and its default cannot be used: " + done.error().why, field.name});
    }
    return {};
  }

  Matched<> write_block(const AvroType& type, const JsonValue& value, int depth) {
    const bool is_map = type.kind == AvroKind::kMap;
    if (is_map ? !value.is_object() : !value.is_array())
      return expected_at(value, is_map ? "an object" : "an array");
    if (!value.items.empty()) append_zigzag(out_, std::ssize(value.items));
    for (const JsonValue& item : value.items) {
      if (is_map) write_text(item.name);
      TRY(write(child(type, 0), item, depth + 1));
    }
    out_ += '\0';
    return {};
  }

  // A branch that does not match leaves no trace.
  Matched<> write_branch(const AvroType& type, std::size_t branch, const JsonValue& value, int depth) {
    const std::size_t start = out_.size();
    const bool was_ambiguous = ambiguity_.has_value();
    append_zigzag(out_, static_cast<std::int64_t>(branch));
    Matched<> done = write(child(type, branch), value, depth + 1);
    if (!done) out_.resize(start);
    if (!done && !was_ambiguous) ambiguity_.reset();
    return done;
  }

  Matched<> write_first_branch(const AvroType& type, const JsonValue& value, int depth) {
    for (std::size_t i = 0; i < type.children.size(); ++i) {
      if (write_branch(type, i, value, depth)) return {};
    }
    return no_branch(type, value);
  }

  Matched<> write_union(const AvroType& type, const JsonValue& value, int depth) {
    std::optional<Mismatch> deepest;
    has_named_branch_ = has_named_branch_ || named_branch(type, value);
    for (const BranchFit fit : {BranchFit::kExact, BranchFit::kLossless, BranchFit::kConverted}) {
      for (std::size_t i = 0; i < type.children.size(); ++i) {
        if (branch_fit(child(type, i), value) != fit) continue;
        Matched<> done = write_branch(type, i, value, depth);
        if (done && child(type, i).kind == AvroKind::kRecord) find_ambiguity(type, i, value, depth);
        if (done) return {};
        if (!deepest || done.error().depth() > deepest->depth()) deepest = std::move(done.error());
      }
    }
    if (const auto named = named_branch(type, value))
      return write_branch(type, *named, value.items.front(), depth);
    if (deepest) return std::unexpected(std::move(*deepest));
    return no_branch(type, value);
  }

  std::optional<std::size_t> named_branch(const AvroType& type, const JsonValue& value) const {
    for (std::size_t i = 0; value.items.size() == 1 && i < type.children.size(); ++i) {
      if (value.find(child(type, i).full_name) != nullptr) return i;
    }
    return std::nullopt;
  }

  // Avro's JSON encoding names every branch except null.
  Matched<> write_named_branch(const AvroType& type, const JsonValue& value, int depth) {
    if (value.is_null()) return write_first_branch(type, value, depth);
    const auto named = named_branch(type, value);
    if (!named) return no_branch(type, value, "an object with one field whose name is ");
    has_named_branch_ = true;
    return write_branch(type, *named, value.items.front(), depth);
  }

  // Records with the same fields, such as Created and Deleted, differ in meaning, so neither is assumed.
  void find_ambiguity(const AvroType& type, std::size_t chosen, const JsonValue& value, int depth) {
    const AvroType& first = child(type, chosen);
    for (std::size_t i = chosen + 1; i < type.children.size() && !ambiguity_; ++i) {
      const AvroType& other = child(type, i);
      if (other.kind != AvroKind::kRecord || branch_fit(other, value) != branch_fit(first, value)) continue;
      if (!write_branch(type, i, value, depth)) continue;
      ambiguity_ = Mismatch{
          &value, fmt::format("it matches both {0} and {1}; name the type, as in {{\"{0}\": {{...}}}}",
                              first.full_name, other.full_name)};
    }
  }

  Matched<> no_branch(const AvroType& type, const JsonValue& value, const std::string& prefix = {}) const {
    std::vector<std::string> names;
    for (const std::size_t index : type.children) names.push_back(types_.table[index].full_name);
    return expected_at(value, prefix + one_of_names(names));
  }

  const AvroTypes& types_;
  const bool is_avro_json_;
  std::string& out_;
  MatchBudget budget_;
  // For each field of each open record, this is its value, or null if the JSON does not have it.
  std::vector<const JsonValue*> given_;
  bool is_in_default_ = false;
  bool has_named_branch_ = false;
  std::size_t watched_offset_ = 0;
  const JsonValue* watched_value_ = nullptr;
  // An ambiguous value still matches, so that an enclosing union does not move on to another branch.
  std::optional<Mismatch> ambiguity_;
};

// Only a named branch suggests that the value is in Avro's JSON encoding. The decoder's output has none, and
// must encode back although its base64 text and its decimals are also valid bytes in that encoding.
base::Result<> check_same_in_avro_json(const AvroTypes& types, const JsonValue& value, bool has_schema_id,
                                       std::string_view plain) {
  std::string other;
  AvroEncoder encoder(types, true, other);
  if (!encoder.encode(value, has_schema_id) || !encoder.has_named_branch() || other == plain) return {};
  encoder.watch(static_cast<std::size_t>(std::ranges::mismatch(other, plain).in1 - other.begin()));
  other.clear();
  const JsonValue* differing = encoder.encode(value, has_schema_id) ? encoder.watched_value() : &value;
  return result_of(value,
                   mismatch_at(*differing,
                               "it has another value in Avro's own JSON encoding; run penstock produce with "
                               "--avro-json avro or --avro-json plain"));
}

}  // namespace

base::Result<> append_avro(const AvroTypes& types, const JsonValue& value, bool has_schema_id, AvroJson form,
                           std::string& out) {
  const std::size_t start = out.size();
  AvroEncoder encoder(types, form == AvroJson::kAvro, out);
  TRY(encoder.encode(value, has_schema_id));
  if (form != AvroJson::kUnspecified || !encoder.has_named_branch()) return {};
  return check_same_in_avro_json(types, value, has_schema_id, std::string_view(out).substr(start));
}

}  // namespace penstock::decode
