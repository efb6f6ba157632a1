// Kubernetes objects as JSON, and the few helpers that everything here reads them with.
//
// A field is named by its path, "/metadata/name", and an item of a list by its index. What is missing or of
// another type reads as nothing: an object that others made needs no check before.
//
// Threads: pure functions. Lifetime: a reference that is returned lives as long as the object.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "base/error.h"

namespace penstock::kube {

using Json = nlohmann::json;

// Null JSON when some part is missing.
const Json& value_at(const Json& object, std::string_view path);
// An object; an empty one when there is none.
const Json& object_at(const Json& object, std::string_view path);
// A list; an empty one when there is none.
const Json& list_at(const Json& object, std::string_view path);
std::string text_at(const Json& object, std::string_view path, std::string otherwise = {});
std::int64_t number_at(const Json& object, std::string_view path, std::int64_t otherwise);
std::optional<std::int32_t> int_at(const Json& object, std::string_view path);
bool flag_at(const Json& object, std::string_view path, bool otherwise = false);

// A member by its very name, which may have slashes in it.
std::string member_text(const Json& object, const std::string& name, std::string otherwise = {});
// Returns the decoded entry of a Secret, or an empty string if it is missing. API servers reject invalid
// base64.
std::string secret_entry(const Json& secret, const std::string& name);
// An object of text, numbers and booleans, all as text.
std::map<std::string, std::string> text_map(const Json& object);

std::string name_of(const Json& object);
std::string namespace_of(const Json& object);
std::string uid_of(const Json& object);
std::string label_of(const Json& object, const std::string& label);
std::string annotation_of(const Json& object, const std::string& annotation);
bool is_being_deleted(const Json& object);
bool has_finalizer(const Json& object, const char* finalizer);

struct ObjectMeta {
  std::string name;
  std::string ns;
  std::string uid;
  std::int64_t generation = 0;
  bool is_deleting = false;

  std::string key() const { return ns + "/" + name; }
};

ObjectMeta read_meta(const Json& object);

// ERRORS: kCorrupt; also for what is nested more deeply than any object is.
base::Result<Json> parse_json(std::string_view text);

}  // namespace penstock::kube
