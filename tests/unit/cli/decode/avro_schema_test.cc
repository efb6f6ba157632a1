#include <gtest/gtest.h>

#include "tests/unit/cli/decode/decoded.h"

namespace penstock::decode::avro_schema_test {
namespace {

using namespace std::literals;

constexpr std::string_view kHugeCount = "\xfe\xff\xff\xff\xff\xff\xff\xff\x7f";

std::string avro(std::string schema, std::string_view bytes, Framing framing = Framing::kNone) {
  return decoded(SchemaType::kAvro, std::move(schema), bytes, framing);
}

TEST(AvroSchema, LogicalTypes) {
  EXPECT_EQ(avro(R"({"type":"long","logicalType":"timestamp-nanos"})", "\x01"),
            R"("1969-12-31T23:59:59.999999999Z")");
  EXPECT_EQ(avro(R"({"type":"long","logicalType":"local-timestamp-millis"})", "\x02"),
            R"("1970-01-01T00:00:00.001")");
  EXPECT_EQ(avro(R"({"type":"long","logicalType":"timestamp-millis"})", kHugeCount), "4611686018427387903");
  EXPECT_EQ(avro(R"({"type":"bytes","logicalType":"decimal","scale":4})", "\x02\x80"), R"("-0.0128")");
  EXPECT_EQ(avro(R"({"type":"fixed","name":"F","size":9,"logicalType":"decimal"})", "\x01\0\0\0\0\0\0\0\0"sv),
            R"("18446744073709551616")");
  EXPECT_EQ(
      avro(R"({"type":"fixed","name":"F","size":12,"logicalType":"duration"})", "\1\0\0\0\2\0\0\0\3\0\0\0"sv),
      R"({"months":1,"days":2,"milliseconds":3})");
  EXPECT_EQ(avro(R"({"type":"int","logicalType":"decimal"})", "\x02"), "1");
}

TEST(AvroSchema, BlocksWithASizeAndUnusualNames) {
  EXPECT_EQ(avro(R"({"type":"array","items":"int"})", "\x03\x04\x02\x04\x02\x06\0"sv), "[1,2,3]");
  EXPECT_EQ(
      avro(R"({"type":"record","name":"R","namespace":"","fields":[{"name":"größe","type":["null","R"]}]})",
           "\x02\0"sv),
      R"({"größe":{"größe":null}})");
  EXPECT_EQ(avro(R"("float")", "\0\0\xc0\x7f"sv), R"("NaN")");
}

TEST(AvroSchema, FalseLengthsAndCountsAreBounded) {
  EXPECT_EQ(avro(R"("string")", kHugeCount), "error: the payload ends in the middle of a value");
  EXPECT_EQ(avro(R"("string")", "\x01"), "error: a length is negative");
  EXPECT_EQ(avro(R"({"type":"array","items":"null"})", kHugeCount),
            "error: the decoded value exceeds 16 MiB");
  EXPECT_EQ(avro(R"(["null"])", "\x01"), "error: union branch -1 is not in the schema");
  EXPECT_EQ(avro(R"("int")", "\x02\x02"), "error: 1 bytes remain after the value");
  EXPECT_EQ(avro(R"("int")", std::string(kPayloadBytesMax + 1, 'x')), "error: the payload exceeds 4 MiB");
}

TEST(AvroSchema, NestingIsBounded) {
  EXPECT_TRUE(avro(R"({"type":"record","name":"R","fields":[{"name":"r","type":"R"}]})", "")
                  .ends_with("nested more than 100 levels deep"));
  EXPECT_TRUE(avro(repeated("[", 100'000), "").ends_with("nested too deeply"));
}

TEST(AvroSchema, InvalidSchemasAreErrors) {
  for (const char* schema : {"", "7", "{}", R"("Missing")", R"({"type":"fixed","name":"F","size":-1})",
                             R"({"type":"record","name":"R","fields":[7]})", R"({"type":"array"})",
                             R"({"type":"record","name":"R","fields":[{"type":"int"}]})",
                             R"({"type":"enum","name":"E","symbols":[1]})", R"({"type":"enum","name":"-"})"})
    EXPECT_TRUE(avro(schema, "").starts_with("error: invalid Avro schema")) << schema;
}

TEST(AvroSchema, ATypeThatIsDefinedTwiceIsNamed) {
  for (const std::string type :
       {R"({"type":"enum","name":"T","symbols":["A"]})", R"({"type":"fixed","name":"T","size":1})",
        R"({"type":"record","name":"T","fields":[]})"})
    EXPECT_EQ(avro("[" + type + "," + type + "]", ""),
              R"(error: invalid Avro schema: the type "T" is defined twice)");
}

TEST(AvroSchema, AFileIsTriedWithAndWithoutASchemaId) {
  const std::string pair =
      R"({"type":"record","name":"R","fields":[{"name":"a","type":"int"},{"name":"b","type":"string"}]})";
  EXPECT_EQ(avro(pair, "\0\x08text"sv, Framing::kAuto), R"({"a":0,"b":"text"})");
  EXPECT_EQ(avro(pair, "\0\0\0\0\1\2\2x"sv, Framing::kAuto), R"({"a":1,"b":"x"})");
  EXPECT_TRUE(avro(pair, "\0\14abc\2\2x"sv, Framing::kAuto).ends_with("set --schema-framing"));
  EXPECT_EQ(avro(pair, "\0\14abc\2\2x"sv, Framing::kConfluent), R"({"a":1,"b":"x"})");
}

TEST(AvroSchema, ARootOfTypeBytesHasALengthOnlyWithoutASchemaId) {
  const std::string decimal = R"({"type":"bytes","logicalType":"decimal","scale":2})";
  EXPECT_EQ(avro(decimal, "\0\0\0\0\1\2\1"sv, Framing::kAuto), R"("5.13")");
  EXPECT_EQ(avro(decimal, "\2\1", Framing::kAuto), R"("0.01")");
  EXPECT_EQ(avro(R"("bytes")", "\0\0\0\0\1abc"sv, Framing::kAuto), R"("YWJj")");
  EXPECT_EQ(avro(R"("bytes")", "\6abc", Framing::kAuto), R"("YWJj")");
  EXPECT_EQ(avro(R"(["bytes"])", "\0\0\0\0\1\0\6abc"sv, Framing::kConfluent), R"("YWJj")");
}

TEST(AvroSchema, ANameFallsBackToTheNullNamespace) {
  const auto compiled = compile_schema(
      {SchemaType::kAvro,
       {{"reference", R"({"type":"enum","name":"E","symbols":["OUTER"]})"},
        {"test", R"({"type":"record","name":"shop.R","fields":[{"name":"a","type":["null","E"]},
           {"name":"b","type":{"type":"enum","name":"E","symbols":["INNER"]}},
           {"name":"c","type":"E"}, {"name":"d","type":".E"},
           {"name":"e","type":{"type":"fixed","name":"F","namespace":"","size":0}},
           {"name":"f","type":{"type":"array","items":"F"}}]})"}}});
  ASSERT_TRUE(compiled) << compiled.error().what();
  JsonWriter out;
  ASSERT_TRUE((*compiled)->decode({"\2\0\0\0\0\2\0"sv}, out));
  EXPECT_EQ(out.take(), R"({"a":"OUTER","b":"INNER","c":"INNER","d":"OUTER","e":"","f":[""]})");
}

TEST(AvroSchema, ATypeMayHaveAnyNameAndARootUnionReportsItsBranch) {
  EXPECT_EQ(avro(R"({"type":"record","name":"order-created","fields":[{"name":"id","type":"int"}]})", "\2"),
            R"({"id":1})");
  const auto compiled = compile_schema({SchemaType::kAvro, {{"test", R"(["int",
      {"type":"record","name":"1-ä","namespace":"my-shop","fields":[
        {"name":"a","type":["null","1-ä"]},{"name":"b","type":["null","my-shop.1-ä"]}]}])"}}});
  ASSERT_TRUE(compiled) << compiled.error().what();
  JsonWriter out;
  EXPECT_EQ((*compiled)->decode({"\2\0\0"sv}, out).value(), "my-shop.1-ä");
  EXPECT_EQ((*compiled)->decode({"\0\0"sv}, out).value(), "int");
}

TEST(AvroSchema, NamesAndNamespacesAreBounded) {
  for (const std::string_view pattern :
       {R"({"type":"fixed","size":0,"name":"@"})", R"({"type":"fixed","size":0,"name":"@.F"})",
        R"({"type":"record","name":"R","namespace":"@","fields":[{"name":"a","type":"null"}]})"}) {
    const auto with_name = [&](std::size_t bytes) {
      return avro(std::string(pattern).replace(pattern.find('@'), 1, bytes, 'n'), "");
    };
    EXPECT_FALSE(with_name(512).starts_with("error")) << pattern;
    EXPECT_TRUE(with_name(513).ends_with("exceeds 512 bytes")) << pattern;
  }
}

}  // namespace
}  // namespace penstock::decode::avro_schema_test
