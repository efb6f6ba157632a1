#include "operator/kube/object/object.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/json_depth.h"

namespace penstock::kube {
namespace {

const Json kNull;

const Json* child_of(const Json& parent, std::string_view step) {
  if (parent.is_object()) {
    const auto found = parent.find(step);
    return found == parent.end() ? nullptr : &*found;
  }
  if (parent.is_array()) {
    std::size_t index = 0;
    const auto [end, code] = std::from_chars(step.data(), step.data() + step.size(), index);
    if (code == std::errc{} && end == step.data() + step.size() && index < parent.size())
      return &parent[index];
  }
  return nullptr;
}

}  // namespace

const Json& value_at(const Json& object, std::string_view path) {
  const Json* at = &object;
  while (!path.empty()) {
    path.remove_prefix(1);
    const std::size_t end = path.find('/');
    at = child_of(*at, path.substr(0, end));
    if (at == nullptr) return kNull;
    path = end == std::string_view::npos ? std::string_view{} : path.substr(end);
  }
  return *at;
}

const Json& object_at(const Json& object, std::string_view path) {
  static const Json kNone = Json::object();
  const Json& value = value_at(object, path);
  return value.is_object() ? value : kNone;
}

const Json& list_at(const Json& object, std::string_view path) {
  static const Json kNone = Json::array();
  const Json& value = value_at(object, path);
  return value.is_array() ? value : kNone;
}

std::string text_at(const Json& object, std::string_view path, std::string otherwise) {
  const Json& value = value_at(object, path);
  return value.is_string() ? value.get<std::string>() : std::move(otherwise);
}

std::int64_t number_at(const Json& object, std::string_view path, std::int64_t otherwise) {
  const Json& value = value_at(object, path);
  return value.is_number_integer() ? value.get<std::int64_t>() : otherwise;
}

std::optional<std::int32_t> int_at(const Json& object, std::string_view path) {
  const Json& value = value_at(object, path);
  return value.is_number() ? std::optional(value.get<std::int32_t>()) : std::nullopt;
}

bool flag_at(const Json& object, std::string_view path, bool otherwise) {
  const Json& value = value_at(object, path);
  return value.is_boolean() ? value.get<bool>() : otherwise;
}

std::string secret_entry(const Json& secret, const std::string& name) {
  return base::decode_base64(member_text(value_at(secret, "/data"), name)).value_or("");
}

std::string member_text(const Json& object, const std::string& name, std::string otherwise) {
  if (!object.is_object()) return otherwise;
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::move(otherwise);
}

std::map<std::string, std::string> text_map(const Json& object) {
  // YAML's 1e6 is a whole number too, and no property is written as 1000000.0.
  const auto is_whole = [](const Json& value) {
    return value.is_number_float() && std::abs(value.get<double>()) < 1e15 &&
           std::trunc(value.get<double>()) == value.get<double>();
  };
  std::map<std::string, std::string> map;
  for (const auto& [name, value] : object.items()) {
    map[name] = value.is_string() ? value.get<std::string>()
                : is_whole(value) ? std::to_string(value.get<std::int64_t>())
                                  : value.dump();
  }
  return map;
}

std::string name_of(const Json& object) { return text_at(object, "/metadata/name"); }
std::string namespace_of(const Json& object) { return text_at(object, "/metadata/namespace"); }
std::string uid_of(const Json& object) { return text_at(object, "/metadata/uid"); }

std::string label_of(const Json& object, const std::string& label) {
  return member_text(value_at(object, "/metadata/labels"), label);
}

std::string annotation_of(const Json& object, const std::string& annotation) {
  return member_text(value_at(object, "/metadata/annotations"), annotation);
}

bool is_being_deleted(const Json& object) {
  return value_at(object, "/metadata/deletionTimestamp").is_string();
}

bool has_finalizer(const Json& object, const char* finalizer) {
  const Json& finalizers = list_at(object, "/metadata/finalizers");
  return std::find(finalizers.begin(), finalizers.end(), finalizer) != finalizers.end();
}

ObjectMeta read_meta(const Json& object) {
  return {name_of(object), namespace_of(object), uid_of(object), number_at(object, "/metadata/generation", 0),
          is_being_deleted(object)};
}

base::Result<Json> parse_json(std::string_view text) {
  if (base::is_json_deeper_than(text))
    return base::fail(base::Errc::kCorrupt, "the JSON is nested too deeply");
  try {
    return Json::parse(text);
  } catch (const Json::exception& e) {
    return base::fail(base::Errc::kCorrupt, fmt::format("invalid JSON: {}", e.what()));
  }
}

}  // namespace penstock::kube
