#include <gtest/gtest.h>

#include "tests/unit/cli/decode/decoded.h"

namespace penstock::decode::proto_schema_test {
namespace {

using namespace std::literals;

std::string proto(const std::string& body, std::string_view bytes, Framing framing = Framing::kNone) {
  return decoded(SchemaType::kProtobuf, "syntax = 'proto3'; " + body, bytes, framing);
}

// Decodes a message whose only field has a built-in type and these bytes.
std::string builtin(const std::string& file, const std::string& type, std::string_view bytes) {
  return proto("import '" + file + ".proto'; message M { " + type + " m = 1; }",
               "\x0a" + std::string(1, static_cast<char>(bytes.size())) + std::string(bytes));
}

TEST(ProtoSchema, RepeatedMergedAndUnknownFields) {
  EXPECT_EQ(
      proto("message M { repeated sint32 a = 1; uint64 b = 2; }", "\x08\1\x10\7\x0a\2\2\3\x10\x08\x18\5"),
      R"({"a":[-1,1,-2],"b":8,"3":[5]})");
  EXPECT_EQ(proto("message M { M m = 1; oneof o { bool a = 2; bool b = 3; } }", "\x0a\2\x18\1\x0a\2\x10\1"),
            R"({"m":{"a":true}})");
  EXPECT_EQ(proto("message M { map<int32, bool> m = 1; }", "\x0a\2\x08\7"), R"({"m":{"7":false}})");
  EXPECT_EQ(decoded(SchemaType::kProtobuf,
                    "message M { optional group G = 1 { optional int32 a = 2; } extensions 3; }"
                    "extend M { optional int32 e = 3; }",
                    "\x0b\x10\1\x0c\x18\2"),
            R"({"g":{"a":1},"[e]":2})");
}

TEST(ProtoSchema, WellKnownTypes) {
  EXPECT_EQ(builtin("google/protobuf/duration", "google.protobuf.Duration", "\x08\1\x10\xe8\7"),
            R"({"m":"1.000001s"})");
  EXPECT_EQ(builtin("google/protobuf/wrappers", "google.protobuf.Int32Value", ""), R"({"m":0})");
  EXPECT_EQ(builtin("google/protobuf/struct", "google.protobuf.Struct", "\x0a\7\x0a\1k\x12\2\x08\0"sv),
            R"({"m":{"k":null}})");
  EXPECT_EQ(builtin("google/protobuf/any", "google.protobuf.Any", "\x0a\3x/M"),
            R"({"m":{"@type":"x/M","value":{}}})");
  for (const std::string name : {"calendar_period", "color", "date", "datetime", "dayofweek", "decimal",
                                 "expr", "fraction", "interval", "latlng", "localized_text", "money", "month",
                                 "phone_number", "postal_address", "quaternion", "timeofday"})
    EXPECT_EQ(builtin("google/type/" + name, "string", ""), R"({"m":""})");
}

TEST(ProtoSchema, MessageIndexes) {
  const std::string schema = "message A {} message B { map<bool, bool> m = 1; message C { int32 c = 1; } }";
  EXPECT_EQ(proto(schema, "\0\0\0\0\1\0"sv, Framing::kAuto), "{}");
  EXPECT_EQ(proto(schema, "\0\0\0\0\1\4\2\0"sv, Framing::kAuto), R"({"c":0})");
  EXPECT_EQ(proto(schema, "\0\0\0\0\1\2\4"sv, Framing::kAuto),
            "error: the schema has no message at the indexes [2]");
  EXPECT_EQ(proto(schema, "\0\0\0\0\1\2\1"sv, Framing::kAuto), "error: the message indexes are invalid");
}

TEST(ProtoSchema, MessageIndexesMayCountMapEntries) {
  const auto nested = [](char index, std::string_view bytes) {
    return proto(
        "message O { map<string, string> m = 1; message A { int32 a = 1; int32 x = 2; } message B { string b "
        "= 1; int32 y = 3; } }",
        "\0\0\0\0\1\4\0"s + static_cast<char>(2 * index) + std::string(bytes), Framing::kAuto);
  };
  EXPECT_EQ(nested(0, ""), R"({"a":0,"x":0})");
  EXPECT_EQ(nested(2, ""), R"({"b":"","y":0})");
  // The index 1 is A if the map's entry type counts, and otherwise B.
  EXPECT_EQ(nested(1, "\x08\7"), R"({"a":7,"x":0})");
  EXPECT_EQ(nested(1, "\x10\7"), R"({"a":0,"x":7})");
  EXPECT_EQ(nested(1, "\x0a\1z"), R"({"b":"z","y":0})");
  EXPECT_EQ(nested(1, "\x18\7"), R"({"b":"","y":7})");
  EXPECT_TRUE(
      nested(1, "").contains("O.A if map entries are counted and O.B if not, and the payload matches both"));
  EXPECT_TRUE(nested(1, "\x20\7").contains("matches neither"));
  EXPECT_EQ(nested(3, ""), "error: the schema has no message at the indexes [0, 3]");
}

TEST(ProtoSchema, NamesMayDifferOnlyInCaseAndUnderscores) {
  EXPECT_EQ(proto("message Row { int32 id = 1; bool deleted = 2; string __deleted = 3; }", "\x08\1"),
            R"({"id":1,"deleted":false,"__deleted":""})");
  EXPECT_EQ(proto("message M { bool A = 1; map<bool, bool> a = 2; }", ""), R"({"A":false,"a":{}})");
  EXPECT_TRUE(proto("message M { bool a = 1; bool a = 2; }", "").contains("already defined"));
}

TEST(ProtoSchema, EditionsAreReadOnlyWithTheirDefaultFeatures) {
  const auto edition = [](const std::string& rest) {
    return decoded(SchemaType::kProtobuf, "// Rows.\nedition = " + rest, "\x08\1");
  };
  EXPECT_EQ(edition("\"2023\"; message Row { int32 id = 1; bool features = 2 [default = true]; }"),
            R"({"id":1})");
  for (const char* rest :
       {"'2030';", "'2023'; option features.message_encoding = DELIMITED;", "'2024'; export message M {}"})
    EXPECT_TRUE(edition(rest).contains("Protobuf Editions")) << rest;
}

TEST(ProtoSchema, ADescriptorIsShownAsText) {
  const auto schema = compile_schema({SchemaType::kProtobuf, {{"test", "IgMKAU0="}}}).value();
  EXPECT_TRUE(schema->readable_texts().back().text.contains("message M {"));
}

TEST(ProtoSchema, NamesAndNamespacesAreBounded) {
  for (const std::string_view pattern :
       {"package @; message M {}", "message @ { message N {} }", "message M { enum @ { A = 0; } }",
        "message M {} service @ {}", "message M { int32 @ = 1; }", "import '@'; message M {}"}) {
    const auto with_name = [&](std::size_t bytes) {
      return proto(std::string(pattern).replace(pattern.find('@'), 1, bytes, 'n'), "");
    };
    EXPECT_FALSE(with_name(510).starts_with("error")) << pattern;
    EXPECT_TRUE(with_name(513).ends_with("exceeds 512 bytes")) << pattern;
  }
  const std::string level = "message " + std::string(300, 'N') + " {";
  EXPECT_TRUE(proto(repeated(level, 3) + "}}}", "").ends_with("exceeds 512 bytes"));
}

TEST(ProtoSchema, BadPayloadsAndSchemasAreErrors) {
  const std::string schema = "message M { M m = 1; }";
  EXPECT_EQ(proto(schema, "\x0a\xff\xff\xff\xff\x0f"), "error: the payload ends in the middle of a value");
  EXPECT_EQ(proto(schema, "\x08\1"), "error: field M.m: the payload does not have the schema's type message");
  EXPECT_EQ(proto(schema, repeated("\x0b", 100'000)), "error: groups are nested too deeply");
  std::string nested;
  for (int i = 0; i < 200; ++i)
    nested.insert(0,
                  {'\x0a', static_cast<char>(nested.size() | 0x80), static_cast<char>(nested.size() >> 7)});
  EXPECT_TRUE(proto(schema, nested).ends_with("nested more than 100 levels deep"));
  EXPECT_TRUE(proto(repeated("message M {", 100'000), "").ends_with("nested too deeply"));
  EXPECT_TRUE(proto("import 'a.proto'; message M { A a = 1; }", "").ends_with("its import was not found"));
  EXPECT_TRUE(proto("message M { int32 a }", "").contains("line 1, column"));
}

}  // namespace
}  // namespace penstock::decode::proto_schema_test
