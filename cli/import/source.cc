#include "cli/import/source.h"

#include <limits>

#include <fmt/format.h>

#include "operator/kube/object/object.h"

namespace penstock::importer {

Field::Field(Source& source, const Json* value, std::string path)
    : source_(&source), value_(value), path_(std::move(path)) {}

bool Field::has_type(bool is_right, std::string_view wanted) const {
  if (value_ == nullptr) return false;
  if (!is_right && source_->mistyped_.insert(value_).second && !drop_placeholder()) {
    drop(Severity::kError,
         fmt::format("The value must be {}, but has the type {}.", wanted, value_->type_name()),
         kCorrectInput);
  }
  return is_right;
}

bool Field::drop_placeholder() const {
  const std::string text = kube::text_at(peek(), "");
  if (!text.contains("${") && !text.contains("{{")) return false;
  drop(Severity::kError,
       "The value is a variable of a template or a config provider, which the import cannot resolve.",
       "Render the template, or write the value into the input.");
  return true;
}

Field Field::operator[](std::string_view key) const {
  const Json* member = nullptr;
  if (has_type(peek().is_object(), "a mapping")) {
    source_->opened_.insert(value_);
    if (const auto found = value_->find(key); found != value_->end() && !found->is_null()) member = &*found;
  }
  return {*source_, member, fmt::format("{}{}{}", path_, path_.empty() ? "" : ".", key)};
}

std::vector<Field> Field::items() const {
  std::vector<Field> all;
  if (!has_type(peek().is_array(), "a list")) return all;
  source_->opened_.insert(value_);
  for (const Json& item : *value_)
    all.emplace_back(*source_, &item, fmt::format("{}[{}]", path_, all.size()));
  return all;
}

std::vector<std::pair<std::string, Field>> Field::members() const {
  std::vector<std::pair<std::string, Field>> all;
  if (!has_type(peek().is_object(), "a mapping")) return all;
  source_->opened_.insert(value_);
  for (auto member = value_->begin(); member != value_->end(); ++member) {
    if (!member->is_null()) all.emplace_back(member.key(), (*this)[member.key()]);
  }
  return all;
}

Field Field::required() const {
  if (value_ == nullptr) report(Severity::kError, "The field is required.", kCorrectInput);
  return *this;
}

const Json& Field::peek() const {
  static const Json kAbsent;
  return value_ == nullptr ? kAbsent : *value_;
}

Field Field::with_value(Json value) const {
  if (value.is_null()) return {*source_, nullptr, path_};
  return {*source_, &source_->derived_.emplace_back(path_, std::move(value)).second, path_};
}

Field Field::unless_empty() const {
  if (!peek().empty() && peek() != "") return *this;
  take();
  return with_value(nullptr);
}

const Json& Field::take() const {
  if (value_ != nullptr) source_->consumed_.insert(value_);
  return peek();
}

std::optional<std::string> Field::text() const {
  if (!has_type(peek().is_string(), "a string")) return std::nullopt;
  return take().get<std::string>();
}

std::optional<std::int64_t> Field::integer() const {
  const bool is_huge =
      peek().is_number_unsigned() &&
      std::cmp_greater(peek().get<std::uint64_t>(), std::numeric_limits<std::int64_t>::max());
  if (!has_type(peek().is_number_integer() && !is_huge, "a 64-bit integer")) return std::nullopt;
  return take().get<std::int64_t>();
}

std::optional<double> Field::number() const {
  if (!has_type(peek().is_number(), "a number")) return std::nullopt;
  return take().get<double>();
}

std::optional<bool> Field::flag() const {
  if (!has_type(peek().is_boolean(), "true or false")) return std::nullopt;
  return take().get<bool>();
}

std::optional<std::string> Field::choice(Choices choices) const {
  const auto value = text();
  if (!value) return std::nullopt;
  std::string known;
  for (const auto& [theirs, ours] : choices) {
    if (theirs == *value) return std::string(ours);
    known += fmt::format("{}{}", known.empty() ? "" : ", ", theirs);
  }
  report(Severity::kError, fmt::format("The value must be one of: {}.", known), kCorrectInput);
  return std::nullopt;
}

void Field::report(Severity severity, std::string_view reason, std::string_view action) const {
  source_->findings_.push_back({severity, source_->kind_, source_->ns_, source_->name_, path_,
                                source_->input_.file, source_->input_.document.line_of(path_),
                                std::string(reason), std::string(action)});
}

void Field::drop(Severity severity, std::string_view reason, std::string_view action) const {
  if (value_ == nullptr) return;
  take();
  report(severity, reason, action);
}

Fields fields_of(const Field& mapping) {
  const auto members = mapping.members();
  return {members.begin(), members.end()};
}

Field field_in(const Fields& fields, const std::string& key, const Field& parent) {
  const auto found = fields.find(key);
  return found == fields.end() ? parent.with_value(nullptr)[key] : found->second;
}

Source::Source(const Input& input, const std::string& default_namespace, std::vector<Finding>& findings)
    : input_(input),
      findings_(findings),
      kind_(kube::text_at(object(), "/kind")),
      ns_(kube::namespace_of(object())),
      name_(kube::name_of(object())) {
  if (ns_.empty()) ns_ = default_namespace;
}

std::vector<Field> Source::unconsumed() {
  std::vector<Field> found;
  collect_unconsumed(root(), found);
  for (const auto& [path, value] : derived_) collect_unconsumed({*this, &value, path}, found);
  return found;
}

void Source::collect_unconsumed(const Field& field, std::vector<Field>& found) {
  const Json& value = field.peek();
  if (consumed_.contains(&value)) return;
  if (!opened_.contains(&value)) {
    found.push_back(field);
  } else if (value.is_array()) {
    for (const Field& item : field.items()) collect_unconsumed(item, found);
  } else {
    for (const auto& [key, member] : field.members()) collect_unconsumed(member, found);
  }
}

}  // namespace penstock::importer
