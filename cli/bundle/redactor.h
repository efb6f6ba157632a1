// Takes secrets out of what goes into a bundle.
//
// Secrets of Kubernetes are never read. But people put passwords into spec.config and into the environment of
// pods, and from there they get into ConfigMaps, events and logs. So what has a name that tells of a secret
// is taken out, and its value is remembered and taken out wherever else it is. Threads: a value.
#pragma once

#include <set>
#include <string>

#include <nlohmann/json_fwd.hpp>

namespace penstock::cli {

class Redactor {
 public:
  static constexpr const char* kMark = "[redacted]";

  // All objects first: text() goes by what they have taught it.
  void clean(nlohmann::json& json);
  // For logs, and for the text of objects that were cleaned.
  std::string text(std::string text) const;
  // The same for each text in it.
  void clean_texts(nlohmann::json& json) const;

 private:
  void remember(const nlohmann::json& value);
  void learn_from(const std::string& text);
  void clean_free_map(nlohmann::json& map);
  void clean_variable(nlohmann::json& variable);
  void clean_connector(nlohmann::json& connector);
  void clean_errors(nlohmann::json& node);

  std::set<std::string> secrets_;
};

}  // namespace penstock::cli
