#include "cli/framework/yaml_text.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/schema/manifest.h"

namespace penstock::cli::yaml_text_test {
namespace {

// The manifest reader follows kubectl's rules.
TEST(YamlText, ReadsBackUnchanged) {
  nlohmann::json json = {{"values", {1, -1.5, 1e21, INT64_MAX, true, nullptr, nlohmann::json::object()}}};
  for (const std::string& text : std::vector<std::string>{"",
                                                          "y",
                                                          "No",
                                                          "~",
                                                          "null",
                                                          "0440",
                                                          "1_000",
                                                          "1e3",
                                                          ".inf",
                                                          "<<",
                                                          "---",
                                                          "a: b",
                                                          "#",
                                                          "*a",
                                                          " a ",
                                                          "a\nb\n",
                                                          "\\'",
                                                          "\x1b[2J",
                                                          "\x7f",
                                                          "\u0085",
                                                          "a \u2028 b",
                                                          "\u2029",
                                                          "\uFEFF",
                                                          "é😀",
                                                          std::string(1, '\0'),
                                                          std::string(300, '\x01'),
                                                          std::string(2000, 'k')}) {
    json["strings"][text] = text;
    json["values"].push_back({{text, text}});
  }
  const auto read = resources::yaml_to_json(yaml_text(json));
  ASSERT_TRUE(read) << read.error().what();
  EXPECT_EQ(*read, json);
}

}  // namespace
}  // namespace penstock::cli::yaml_text_test
