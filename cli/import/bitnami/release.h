// A Helm release of Bitnami's chart, and the translators that bitnami.cc combines. Only this folder includes
// it.
//
// Errors: each translator adds findings through the Fields that it reads.
// Threads: one.
#pragma once

#include <string>
#include <vector>

#include "cli/import/bitnami/bitnami.h"
#include "cli/import/configs.h"
#include "cli/import/results.h"

namespace penstock::importer::bitnami {

// The old name is the chart's full name, from which it derives the names of its resources.
struct Release : Target {
  Field values;
  Field umbrella;  // These are the values of the parent chart, if there is one.
  std::string helm_name{};
  std::string chart_name{};
  int version = 0;
  bool is_version_assumed = false;
  Fields configs{};                                // A translator removes the broker configs that it handles.
  std::vector<std::string> password_mechanisms{};  // The translated listeners offer these.

  // Version 24 split the nodes into controller and broker, and renamed most values.
  bool has_roles() const { return version >= 24; }
  Field operator[](std::string_view path) const;
  Field global(const std::string& key) const;
  Field take_config(const std::string& key);
};

// values.cc
// Returns the value at a path such as "service.ports.client". As in the chart, an empty value counts as
// absent.
Field at(const Field& parent, std::string_view path);
Field either(const Field& first, const Field& second);
// Returns a list or a mapping that the chart also accepts as YAML in a string. It drops a Helm template.
Field structured(const Field& field);
// Returns a quoted integer as a number, as the chart renders it. Any other field is returned unchanged.
Field unquoted(const Field& field);
// Consumes a string. A Helm template is an error.
std::string literal_text(const Field& field, const std::string& otherwise = "");
// Returns the major version whose values these are, with a warning. If that is ambiguous, it returns 0.
int infer_version(const Field& values);

// nodes.cc sets replicas, voters, pools, storage, resources and podTemplate.
void translate_nodes(Release& release, Json& spec);

// configs.cc
// Returns the items of extraEnvVars that apply to a group's nodes, by name.
Fields variables_of(const Release& release, const Field& node);
void collect_configs(Release& release);
// Sets authorization, config and topicDefaults from the configs that remain.
void translate_configs(Release& release, Json& spec);

// listeners.cc
Json translate_listeners(Release& release);
std::int64_t client_port(const Release& release);

// exposure.cc sets the type, the port and the Services of the external listener.
void translate_external_access(const Release& release, Json& result);

// members.cc
// Returns a resource with the chart's common labels and annotations.
Json new_resource(const Release& release, const char* kind, const std::string& name);
void translate_topics(const Release& release, Results& results);
void translate_users(const Release& release, Results& results);

// unconsumed.cc
void report_unconsumed(const Release& release, Source& source);

}  // namespace penstock::importer::bitnami
