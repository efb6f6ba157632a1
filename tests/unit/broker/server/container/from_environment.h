// A test fixture that translates the variables, files and mounts of an imaginary container.
#pragma once

#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "broker/server/container/translate.h"

namespace penstock::server::env::translate_test {

using Strings = std::vector<std::string>;
using Map = base::Properties;

class FromEnvironment : public ::testing::Test {
 protected:
  void set(const Map& more) {
    for (const auto& [name, value] : more) variables[name] = value;
  }
  void use_style(const std::string& prefix) {
    set({{prefix + "NODE_ID", "1"},
         {prefix + "PROCESS_ROLES", "broker,controller"},
         {prefix + "CONTROLLER_LISTENER_NAMES", "CONTROLLER"},
         {prefix + "CONTROLLER_QUORUM_VOTERS", "1@k1:9093"},
         {prefix + "LISTENERS", "PLAINTEXT://:9092,CONTROLLER://:9093"}});
  }
  void use_apache() { use_style("KAFKA_"); }
  void use_bitnami() { use_style("KAFKA_CFG_"); }
  void add_data(const std::string& directory, const std::string& node = "1",
                const std::string& cluster = "OLD") {
    files[directory + "/meta.properties"] = "version=1\nnode.id=" + node + "\ncluster.id=" + cluster + "\n";
  }
  void use_image() { files["/etc/penstock/server.properties"] = properties_file_text(image_config()); }
  void mount(const std::string& path, const std::string& volume = "project_data") {
    files["/proc/self/mountinfo"] +=
        "36 35 98:0 /volumes/" + volume + "/_data " + path + " rw,noatime - ext4 /dev/root rw\n";
  }

  base::Result<Translation> run() const {
    const auto missing = [](const std::string& path) { return base::fail(base::Errc::kNotFound, path); };
    const auto read = [&](const std::string& path) -> base::Result<std::string> {
      if (path == unreadable)
        return base::fail(base::Errc::kPermissionDenied, "no permission to use " + path);
      if (!files.contains(path)) return missing(path);
      return files.at(path);
    };
    const auto list = [&](const std::string& path) -> base::Result<Strings> {
      if (path == unreadable)
        return base::fail(base::Errc::kPermissionDenied, "no permission to use " + path);
      std::set<std::string> names;
      for (const auto& [file, content] : files) {
        const std::size_t begin = path.size() + 1;
        if (file.starts_with(path + "/")) names.insert(file.substr(begin, file.find('/', begin) - begin));
      }
      if (names.empty()) return missing(path);
      return Strings(names.begin(), names.end());
    };
    const Host host{.variables = variables,
                    .read_file = read,
                    .list_directory = list,
                    .is_regular_file = [&](const std::string& path) { return files.contains(path); },
                    .own_address = [] { return "192.0.2.7"; },
                    .is_own_name = [&](const std::string& name) { return own_names.contains(name); },
                    .qualified_name = [&] { return qualified_name; },
                    .random_cluster_id = "RANDOM"};
    return translate(host, [&](Map& properties) -> base::Result<> {
      for (const auto& [key, value] : overrides) properties[key] = value;
      return {};
    });
  }
  Translation result() const {
    auto translation = run();
    EXPECT_TRUE(translation) << translation.error().what();
    return translation.value_or(Translation());
  }
  std::string config(const std::string& key) const {
    const Map properties = result().properties;
    return properties.contains(key) ? properties.at(key) : "(unset)";
  }
  std::string error() const {
    const auto translation = run();
    return translation ? "(no error)" : translation.error().what();
  }
  std::string warnings() const {
    std::string all;
    for (const std::string& warning : result().warnings) all += warning + "\n";
    return all;
  }

  Map variables;
  Map files;
  Map overrides;
  std::set<std::string> own_names = {"localhost"};
  std::string qualified_name;
  std::string unreadable;
};

#define EXPECT_HAS(text, part) EXPECT_PRED_FORMAT2(::testing::IsSubstring, part, text)
#define EXPECT_LACKS(text, part) EXPECT_PRED_FORMAT2(::testing::IsNotSubstring, part, text)

}  // namespace penstock::server::env::translate_test
