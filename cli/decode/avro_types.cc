#include "cli/decode/avro_types.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <memory>
#include <mutex>
#include <set>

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
    {"uuid", AvroKind::kString, AvroLogical::kUuid},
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

base::Result<> check_avro_name(std::string_view name) {
  if (name.size() <= kSchemaNameBytesMax) return {};
  return invalid_avro(fmt::format("a name or a namespace exceeds {} bytes", kSchemaNameBytesMax));
}

// libavro accepts only ASCII identifiers as the names of types, while fastavro and registries accept any
// name.
std::string libavro_name(std::string_view name) {
  const std::size_t start = name.rfind('.') + 1;
  std::string escaped(name.substr(0, start));
  for (std::size_t i = start; i < name.size(); ++i) {
    const auto c = static_cast<unsigned char>(name[i]);
    const bool is_valid = c == '_' || (i == start ? std::isalpha(c) : std::isalnum(c)) != 0;
    escaped += is_valid ? std::string(1, name[i]) : fmt::format("_x{:02x}_", c);
  }
  return escaped;
}

// Reduces a schema to what determines the encoding. libavro rejects three things that Java accepts: a default
// with "\u0000", which is common for decimals, field names and symbols that are not ASCII, and a reference to
// the null namespace from another one.
class AvroOutliner {
 public:
  // libavro cannot refer to the null namespace, so its types are moved into this one.
  static constexpr std::string_view kNullNamespace = "(null)";

  base::Result<Json> outline_of(const Json& schema, std::string_view space) {
    if (schema.is_string()) return Json(resolve(schema.get_ref<const std::string&>(), space));
    if (!schema.is_structured()) return Json(schema);
    Json outline = schema.is_array() ? Json::array() : Json::object();
    if (schema.is_array()) {
      for (const Json& branch : schema) {
        TRY_ASSIGN(outline.emplace_back(), outline_of(branch, space));
      }
      return outline;
    }
    for (const char* name : {"type", "items", "values"}) {
      if (!schema.contains(name)) continue;
      TRY_ASSIGN(outline[name], outline_of(schema[name], space));
    }
    if (attribute(schema, "type") == "error") outline["type"] = "record";
    const Json type = attribute(outline, "type");
    if (type != "record" && type != "enum" && type != "fixed") return outline;
    TRY_ASSIGN(const std::string own_space, define(schema, space, outline));
    if (attribute(schema, "size").is_number()) outline["size"] = schema["size"];
    if (attribute(schema, "symbols").is_array()) outline["symbols"].push_back("symbol");
    if (!attribute(schema, "fields").is_array()) return outline;
    Json& fields = outline["fields"] = Json::array();
    for (const Json& field : schema["fields"]) {
      Json one;
      one["name"] = fmt::format("field{}", fields.size());
      TRY_ASSIGN(one["type"], outline_of(attribute(field, "type"), own_space));
      fields.push_back(std::move(one));
    }
    return outline;
  }

 private:
  // Writes the name of a named type to its outline, and returns the type's namespace.
  base::Result<std::string> define(const Json& schema, std::string_view enclosing, Json& outline) {
    if (!attribute(schema, "name").is_string()) return invalid_avro("a record, enum or fixed has no name");
    std::string_view name = schema["name"].get_ref<const std::string&>();
    std::string_view space = enclosing;
    if (const std::size_t dot = name.rfind('.'); dot != std::string_view::npos) {
      space = name.substr(0, dot);
      name.remove_prefix(dot + 1);
    } else if (attribute(schema, "namespace").is_string()) {
      space = schema["namespace"].get_ref<const std::string&>();
    }
    TRY(check_avro_name(name));
    TRY(check_avro_name(space));
    if (space.empty()) space = kNullNamespace;
    outline["name"] = libavro_name(name);
    if (space != enclosing) outline["namespace"] = space;
    // libavro refuses this too, but does not name the cause, and leaks the second type.
    if (!defined_.insert(fmt::format("{}.{}", space, name)).second)
      return invalid_avro(fmt::format("the type {} is defined twice", base::json_string(name)));
    return std::string(space);
  }

  // As in Java, a simple name is looked up in the enclosing namespace, and then in the null namespace.
  std::string resolve(const std::string& name, std::string_view space) const {
    constexpr std::string_view kKeywords[] = {"null",   "boolean", "int",    "long",   "float",
                                              "double", "bytes",   "string", "record", "error",
                                              "enum",   "array",   "map",    "fixed"};
    if (std::ranges::find(kKeywords, name) != std::end(kKeywords)) return name;
    if (defined_.contains(name) || defined_.contains(fmt::format("{}.{}", space, name)))
      return libavro_name(name);
    const std::string moved = fmt::format("{}{}{}", kNullNamespace, name.starts_with('.') ? "" : ".", name);
    return defined_.contains(moved) ? libavro_name(moved) : name;
  }

  std::set<std::string> defined_;  // These are the full names of the types so far.
};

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
    if (attribute(schema, "precision").is_number_unsigned())
      type.precision = schema["precision"].get<std::int64_t>();
  }
}

base::Result<> add_name(const Json& name, AvroType& type) {
  if (!name.is_string()) return invalid_avro("the name of a field or a symbol is missing or is not a string");
  TRY(check_avro_name(name.get_ref<const std::string&>()));
  type.positions.emplace(name.get<std::string>(), type.names.size());
  type.names.push_back(base::json_string(name.get_ref<const std::string&>()));
  return {};
}

base::Result<> add_avro_field(const Json& field, AvroType& record) {
  TRY(add_name(attribute(field, "name"), record));
  record.fields.push_back({field["name"].get<std::string>()});
  if (!field.contains("default")) return {};
  TRY_ASSIGN(JsonDocument value, parse_json(field["default"].dump()));
  record.fields.back().default_value = std::make_shared<JsonDocument>(std::move(value));
  return {};
}

std::string avro_full_name(avro_schema_t parsed, const Json& schema) {
  if (!is_avro_named_type(parsed)) return avro_schema_type_name(parsed);
  const auto& written = schema["name"].get_ref<const std::string&>();
  const std::string name = written.substr(written.rfind('.') + 1);
  const char* space = avro_schema_namespace(parsed);
  return space == nullptr || space == AvroOutliner::kNullNamespace ? name : fmt::format("{}.{}", space, name);
}

// Walks libavro's tree together with the JSON that it was parsed from.
class AvroTableBuilder {
 public:
  base::Result<std::size_t> add(avro_schema_t parsed, const Json& schema) {
    if (is_avro_link(parsed)) return named_.at(avro_schema_link_target(parsed));
    const std::size_t index = table_.size();
    table_.emplace_back();
    if (is_avro_named_type(parsed)) named_[parsed] = index;
    AvroType type{.full_name = avro_full_name(parsed, schema)};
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
          TRY(add_avro_field(field, type));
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
  TRY_ASSIGN(const Json reduced, AvroOutliner().outline_of(all, ""));
  const std::string outline = reduced.dump();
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
