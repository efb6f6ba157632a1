#include "cli/framework/yaml_text.h"

#include <yaml-cpp/emitter.h>
#include <yaml-cpp/emittermanip.h>

#include <algorithm>
#include <cctype>

#include <nlohmann/json.hpp>

namespace penstock::cli {

namespace {

bool is_plain(const std::string& text) {
  // What YAML 1.1 has as booleans and as nothing.
  constexpr std::string_view kWords[] = {"y", "n", "yes", "no", "on", "off", "true", "false", "null"};
  std::string lower;
  for (const unsigned char c : text) {
    if (std::isalnum(c) == 0 && !std::string_view("-_./").contains(static_cast<char>(c))) return false;
    lower += static_cast<char>(std::tolower(c));
  }
  return !lower.empty() && std::isalpha(lower[0]) != 0 &&
         std::ranges::find(kWords, lower) == std::end(kWords);
}

void emit_text(const std::string& text, YAML::Emitter& out) {
  if (!is_plain(text)) out << YAML::DoubleQuoted;
  // The emitter would print these unescaped. YAML forbids DEL, and treats the other two as line breaks.
  if (text.contains('\x7f') || text.contains("\u2028") || text.contains("\u2029"))
    out << YAML::EscapeNonAscii;
  out << text;
}

void emit(const nlohmann::json& json, YAML::Emitter& out) {
  if (json.is_string()) {
    emit_text(json.get_ref<const std::string&>(), out);
  } else if (json.is_object()) {
    if (json.empty()) out << YAML::Flow;
    out << YAML::BeginMap;
    for (const auto& item : json.items()) {
      // YAML limits an implicit key to 1024 characters, and an escape sequence takes up to four for each
      // byte.
      if (item.key().size() > 250) out << YAML::LongKey;
      emit_text(item.key(), out);
      emit(item.value(), out);
    }
    out << YAML::EndMap;
  } else if (json.is_array()) {
    if (json.empty() || json[0].is_number()) out << YAML::Flow;
    out << YAML::BeginSeq;
    for (const auto& item : json) emit(item, out);
    out << YAML::EndSeq;
  } else if (json.is_null()) {
    out << YAML::Null;
  } else {
    out << json.dump();
  }
}

}  // namespace

std::string yaml_text(const nlohmann::json& json) {
  YAML::Emitter out;
  emit(json, out);
  return std::string(out.c_str(), out.size()) + "\n";
}

}  // namespace penstock::cli
