#include "cli/decode/avro_types.h"

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>

#include <avro/errors.h>
#include <avro/schema.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "base/json_string.h"

namespace penstock::decode {
namespace {

using Json = nlohmann::json;

constexpr std::pair<avro_type_t, AvroKind> kAvroKinds[] = {
    {AVRO_NULL, AvroKind::kNull},   {AVRO_BOOLEAN, AvroKind::kBoolean}, {AVRO_INT32, AvroKind::kInt},
    {AVRO_INT64, AvroKind::kLong},  {AVRO_FLOAT, AvroKind::kFloat},     {AVRO_DOUBLE, AvroKind::kDouble},
    {AVRO_BYTES, AvroKind::kBytes}, {AVRO_STRING, AvroKind::kString},   {AVRO_RECORD, AvroKind::kRecord},
    {AVRO_ENUM, AvroKind::kEnum},   {AVRO_ARRAY, AvroKind::kArray},     {AVRO_MAP, AvroKind::kMap},
    {AVRO_UNION, AvroKind::kUnion}, {AVRO_FIXED, AvroKind::kFixed},
};

constexpr struct {
  std::string_view name;
  AvroKind kind;
  AvroLogical logical;
  int digits = 0;
  std::uint64_t size_bytes = 0;  // If this is 0, the size does not matter.
} kLogicalTypes[] = {
    {"decimal", AvroKind::kBytes, AvroLogical::kDecimal},
    {"decimal", AvroKind::kFixed, AvroLogical::kDecimal},
    {"uuid", AvroKind::kFixed, AvroLogical::kUuid, 0, 16},
    {"duration", AvroKind::kFixed, AvroLogical::kDuration, 0, 12},
    {"date", AvroKind::kInt, AvroLogical::kDate},
    {"time-millis", AvroKind::kInt, AvroLogical::kTime, 3},
    {"time-micros", AvroKind::kLong, AvroLogical::kTime, 6},
    {"timestamp-millis", AvroKind::kLong, AvroLogical::kTimestamp, 3},
    {"timestamp-micros", AvroKind::kLong, AvroLogical::kTimestamp, 6},
    {"timestamp-nanos", AvroKind::kLong, AvroLogical::kTimestamp, 9},
    {"local-timestamp-millis", AvroKind::kLong, AvroLogical::kLocalTimestamp, 3},
    {"local-timestamp-micros", AvroKind::kLong, AvroLogical::kLocalTimestamp, 6},
    {"local-timestamp-nanos", AvroKind::kLong, AvroLogical::kLocalTimestamp, 9},
};

const Json& attribute(const Json& schema, const char* name) {
  static const Json kMissing;
  return schema.contains(name) ? schema[name] : kMissing;
}

std::unexpected<base::Error> invalid_avro(std::string_view why) {
  return base::fail(base::Errc::kInvalidArgument, fmt::format("invalid Avro schema: {}", why));
}

// Returns only what determines the encoding. libavro rejects two things that Java accepts: a default with
// "\u0000", which is common for decimals, and field names and symbols that are not ASCII.
Json outline_of(const Json& schema) {
  if (!schema.is_structured()) return schema;
  Json outline = schema.is_array() ? Json::array() : Json::object();
  if (schema.is_array()) {
    for (const Json& branch : schema) outline.push_back(outline_of(branch));
    return outline;
  }
  for (const char* name : {"type", "name", "namespace", "size", "items", "values"}) {
    if (schema.contains(name)) outline[name] = outline_of(schema[name]);
  }
  if (attribute(schema, "type") == "error") outline["type"] = "record";
  if (attribute(schema, "symbols").is_array()) outline["symbols"].push_back("symbol");
  if (!attribute(schema, "fields").is_array()) return outline;
  Json& fields = outline["fields"] = Json::array();
  for (const Json& field : schema["fields"]) {
    Json one;
    one["name"] = fmt::format("field{}", fields.size());
    one["type"] = outline_of(attribute(field, "type"));
    fields.push_back(std::move(one));
  }
  return outline;
}

// The specification says to ignore a logical type that is unknown or invalid.
void read_logical_type(const Json& schema, AvroType& type) {
  const Json& name = attribute(schema, "logicalType");
  if (!name.is_string()) return;
  for (const auto& known : kLogicalTypes) {
    if (known.name != name.get_ref<const std::string&>() || known.kind != type.kind) continue;
    if (known.size_bytes != 0 && known.size_bytes != type.size_bytes) continue;
    const Json& scale = attribute(schema, "scale");
    const bool is_scaled = known.logical == AvroLogical::kDecimal && !scale.is_null();
    if (is_scaled && (!scale.is_number_unsigned() || scale.get<std::uint64_t>() > INT32_MAX)) continue;
    type.logical = known.logical;
    type.digits = is_scaled ? scale.get<int>() : known.digits;
  }
}

base::Result<> add_name(const Json& name, AvroType& type) {
  if (!name.is_string()) return invalid_avro("the name of a field or a symbol is missing or is not a string");
  type.names.push_back(base::json_string(name.get_ref<const std::string&>()));
  return {};
}

// Walks libavro's tree together with the JSON that it was parsed from.
class AvroTableBuilder {
 public:
  base::Result<std::size_t> add(avro_schema_t parsed, const Json& schema) {
    if (is_avro_link(parsed)) return named_.at(avro_schema_link_target(parsed));
    const std::size_t index = table_.size();
    table_.emplace_back();
    if (is_avro_named_type(parsed)) named_[parsed] = index;
    AvroType type;
    for (const auto& [theirs, ours] : kAvroKinds) {
      if (theirs == avro_typeof(parsed)) type.kind = ours;
    }
    TRY(add_parts(parsed, schema, type));
    read_logical_type(schema, type);
    table_[index] = std::move(type);
    return index;
  }

  std::vector<AvroType> take() { return std::move(table_); }

 private:
  base::Result<> add_child(avro_schema_t parsed, const Json& schema, AvroType& parent) {
    TRY_ASSIGN(const std::size_t index, add(parsed, schema));
    parent.children.push_back(index);
    return {};
  }

  base::Result<> add_parts(avro_schema_t parsed, const Json& schema, AvroType& type) {
    int position = 0;
    switch (type.kind) {
      case AvroKind::kRecord:
        for (const Json& field : attribute(schema, "fields")) {
          TRY(add_name(attribute(field, "name"), type));
          TRY(add_child(avro_schema_record_field_get_by_index(parsed, position++), field["type"], type));
        }
        return {};
      case AvroKind::kEnum:
        for (const Json& symbol : attribute(schema, "symbols")) TRY(add_name(symbol, type));
        return {};
      case AvroKind::kUnion:
        for (const Json& branch : schema)
          TRY(add_child(avro_schema_union_branch(parsed, position++), branch, type));
        return {};
      case AvroKind::kArray:
        return add_child(avro_schema_array_items(parsed), schema["items"], type);
      case AvroKind::kMap:
        return add_child(avro_schema_map_values(parsed), schema["values"], type);
      case AvroKind::kFixed:
        if (avro_schema_fixed_size(parsed) < 0) return invalid_avro("the size of a fixed is negative");
        type.size_bytes = static_cast<std::uint64_t>(avro_schema_fixed_size(parsed));
        return {};
      default:
        return {};
    }
  }

  std::vector<AvroType> table_;
  std::map<avro_schema_t, std::size_t> named_;
};

}  // namespace

base::Result<AvroTypes> compile_avro_types(const SchemaSource& source) {
  // libavro has no references, so the texts become the fields of one record, and share its names.
  Json all;
  all["type"] = "record";
  all["name"] = "PenstockSchemaWithReferences";
  for (const SchemaText& one : source.texts) {
    if (base::is_json_deeper_than(one.text)) return invalid_avro(one.name + " is nested too deeply");
    Json field;
    field["name"] = "text";
    try {
      field["type"] = Json::parse(one.text, nullptr, true, /*ignore_comments=*/true);
    } catch (const Json::exception& error) {
      const std::string_view what = error.what();
      return invalid_avro(fmt::format("{}: {}", one.name, what.substr(what.find(' ') + 1, 200)));
    }
    all["fields"].push_back(std::move(field));
  }
  const std::string outline = outline_of(all).dump();
  static std::mutex libavro_mutex;
  const std::scoped_lock lock(libavro_mutex);
  avro_schema_t parsed = nullptr;
  if (avro_schema_from_json_length(outline.data(), outline.size(), &parsed) != 0)
    return invalid_avro(avro_strerror());
  const std::unique_ptr<avro_obj_t, decltype(&avro_schema_decref)> owner(parsed, avro_schema_decref);
  AvroTableBuilder builder;
  TRY(builder.add(parsed, all));
  AvroTypes types{builder.take()};
  types.root = types.table.front().children.back();
  return types;
}

}  // namespace penstock::decode
