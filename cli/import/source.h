// A Source is one input resource, and records which of its fields the translators have consumed.
//
// Translators read a resource only through Field. Whatever they neither consume nor drop remains in
// Source::unconsumed(), so that a field that a later version adds is reported too.
//
// Lifetime: the input and the list of findings outlive the Source, and the Source outlives its Fields.
// Errors: reading a field as the wrong type adds an error finding and returns nothing.
// Threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/import/translation.h"

namespace penstock::importer {

using Json = nlohmann::json;

inline constexpr std::string_view kNoAction = "No action is needed.";
inline constexpr std::string_view kCorrectInput = "Correct the input, and import it again.";
inline constexpr std::string_view kCopySecret = "Copy it to the new namespace before you apply the result.";
inline constexpr std::string_view kPasswordSourceReason =
    "The operator reads a user's password only from a Secret that is labeled for it.";
inline constexpr std::string_view kPasswordSourceAction =
    "Give the Secret of passwordSecretRef the label penstock.dev/password-source=true.";

class Source;

// A position in a resource, which may be absent. The members of an absent field are absent too.
class Field {
 public:
  // Each choice pairs the input's spelling of a value with Penstock's.
  using Choices = std::initializer_list<std::pair<std::string_view, std::string_view>>;

  Field(Source& source, const Json* value, std::string path);

  explicit operator bool() const { return value_ != nullptr; }
  const std::string& path() const { return path_; }

  // These functions consume nothing. Afterwards, each unconsumed child is reported on its own.
  Field operator[](std::string_view key) const;
  std::vector<Field> items() const;
  std::vector<std::pair<std::string, Field>> members() const;
  // Returns the field itself, and adds an error if it is absent.
  Field required() const;
  // Returns the value without consuming it, or null.
  const Json& peek() const;
  // Returns a field at the same path with another value, such as a default or the parsed form of a string.
  // Whatever remains unconsumed of that value is reported too.
  Field with_value(Json value) const;
  // Returns an absent field instead of an empty string, list or mapping, which it consumes.
  Field unless_empty() const;

  // These functions consume the field, so the caller must carry the value over or report it.
  const Json& take() const;
  std::optional<std::string> text() const;
  std::optional<std::int64_t> integer() const;
  std::optional<double> number() const;
  std::optional<bool> flag() const;
  std::optional<std::string> choice(Choices choices) const;

  // Adds a finding, even if the field is absent, and consumes nothing.
  void report(Severity severity, std::string_view reason, std::string_view action) const;
  // Adds a finding and consumes the field, if it is present.
  void drop(Severity severity, std::string_view reason, std::string_view action) const;
  // Drops the field with an error if its value is a variable, such as ${REPLICAS}. Returns whether it did.
  bool drop_placeholder() const;

 private:
  bool has_type(bool is_right, std::string_view wanted) const;

  Source* source_;
  const Json* value_;
  std::string path_;
};

using Fields = std::map<std::string, Field>;

Fields fields_of(const Field& mapping);
// Returns the entry, or else an absent field below `parent`.
Field field_in(const Fields& fields, const std::string& key, const Field& parent);

class Source {
 public:
  Source(const Input& input, const std::string& default_namespace, std::vector<Finding>& findings);
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

  const std::string& kind() const { return kind_; }
  const std::string& ns() const { return ns_; }
  const std::string& name() const { return name_; }
  const Json& object() const { return *input_.document.object; }

  Field root() { return {*this, &object(), ""}; }
  Field spec() { return root()["spec"]; }
  // Returns the outermost fields of which nothing was consumed.
  std::vector<Field> unconsumed();

 private:
  friend class Field;

  void collect_unconsumed(const Field& field, std::vector<Field>& found);

  const Input& input_;
  std::vector<Finding>& findings_;
  std::string kind_;
  std::string ns_;
  std::string name_;
  std::deque<std::pair<std::string, Json>> derived_;  // These are the paths and values of with_value().
  std::set<const Json*> consumed_;
  std::set<const Json*> opened_;
  std::set<const Json*> mistyped_;
};

}  // namespace penstock::importer
