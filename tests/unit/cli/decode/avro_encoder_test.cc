#include <gtest/gtest.h>

#include "tests/unit/cli/decode/decoded.h"

namespace penstock::decode::avro_encoder_test {
namespace {

using namespace std::literals;

constexpr const char* kDecimal = R"({"type":"bytes","logicalType":"decimal","precision":22,"scale":2})";
constexpr const char* kMillis = R"({"type":"long","logicalType":"timestamp-millis"})";

std::string avro(const std::string& schema, std::string_view json) {
  return round_trip(SchemaType::kAvro, schema, json);
}

std::string record(const std::string& name, const std::string& fields) {
  return R"({"type":"record","name":")" + name + R"(","fields":[)" + fields + "]}";
}

TEST(AvroEncoder, TakesFieldsInAnyOrder) {
  const std::string schema = record("R", R"({"name":"a","type":"int"},{"name":"r","type":["null","R"]},)"
                                         R"({"name":"c","type":"int","default":9})");
  EXPECT_EQ(avro(schema, R"({"c":3,"r":{"r":null,"a":2},"a":1})"),
            R"({"a":1,"r":{"a":2,"r":null,"c":9},"c":3})");
  EXPECT_EQ(avro(schema, R"({"a":"x","c":3,"d":4})"), "error: field d: R has no such field");
}

TEST(AvroEncoder, FindsTheFieldsOfAWideRecord) {
  std::string fields = R"({"name":"first","type":"int"})";
  for (int i = 0; i < 30; ++i)
    fields += R"(,{"type":"int","default":0,"name":"f)" + std::to_string(i) + "\"}";
  EXPECT_EQ(encoded(SchemaType::kAvro, record("R", fields), R"({"f29":2,"first":1})"),
            "\2" + std::string(29, '\0') + "\4");
  EXPECT_EQ(avro(record("R", fields), R"({"f30":2})"), "error: field f30: R has no such field");
}

TEST(AvroEncoder, DecodedValuesEncodeBack) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"type":"array","items":"float"})", R"([-0,1e-45,3.4028235e+38,"NaN","-Infinity"])"},
      {R"({"type":"map","values":["float","double","long"]})",
       R"({"b":0.1234567890123,"a":-9223372036854775807,"":-0})"},
      {R"(["bytes","string"])", R"("YQ")"},
      {kDecimal, R"("1.28")"},
      {kDecimal, R"("-1.28")"},
      {kDecimal, R"("0.00")"},
      {kDecimal, R"("-99999999999999999999.99")"},
      {kMillis, R"("1969-12-31T23:59:59.999Z")"},
      {kMillis, "4611686018427387903"},
      {R"({"type":"long","logicalType":"local-timestamp-nanos"})", R"("1677-09-21T00:12:43.145224192")"},
      {R"({"type":"fixed","name":"F","size":9,"logicalType":"decimal"})", R"("-1")"},
      {R"({"type":"fixed","name":"F","size":16,"logicalType":"uuid"})",
       R"("123e4567-e89b-12d3-a456-426614174000")"},
      {R"({"type":"fixed","name":"F","size":12,"logicalType":"duration"})",
       R"({"months":1,"days":2,"milliseconds":3})"}};
  for (const auto& [schema, json] : cases) EXPECT_EQ(avro(schema, json), json);
}

TEST(AvroEncoder, OtherSpellingsAndDefaults) {
  EXPECT_EQ(avro(kDecimal, "12345678901234567890.1"), R"("12345678901234567890.10")");
  for (const std::string zone : {"+01:00", "+0100", "+01"})
    EXPECT_EQ(avro(kMillis, "\"2024-03-01 00:30:00" + zone + '"'), R"("2024-02-29T23:30:00.000Z")");
  EXPECT_EQ(avro(R"(["null","int"])", R"({"int":1.0e3})"), "1000");
  EXPECT_EQ(avro(record("R", R"({"name":"a","type":["bytes","string"],"default":"\u0000\u00ff"})"), "{}"),
            R"({"a":"AP8="})");
  EXPECT_EQ(encoded(SchemaType::kAvro, R"("bytes")", R"("YWJj")", 258), "\0\0\0\1\2abc"sv);
}

TEST(AvroEncoder, NothingIsRoundedOrGuessed) {
  const std::pair<const char*, const char*> cases[] = {
      {R"("int")", "2147483648"},
      {R"("int")", "1.5"},
      {R"("int")", R"("1")"},
      {R"("float")", "1e39"},
      {R"("string")", "1"},
      {R"("bytes")", R"("not base64")"},
      {R"("bytes")", "true"},
      {kDecimal, "0.001"},
      {kDecimal, "1e20"},
      {kDecimal, R"("1,5")"},
      {kMillis, R"("2024-02-29T13:00:00")"},
      {kMillis, R"("2023-02-29T13:00:00Z")"},
      {kMillis, R"("2024-02-29T13:00:00.0001Z")"},
      {R"({"type":"string","logicalType":"uuid"})", R"("7")"},
      {R"({"type":"fixed","name":"F","size":2})", R"("YWJj")"},
      {R"({"type":"enum","name":"E","symbols":["A"]})", R"("a")"}};
  for (const auto& [schema, json] : cases)
    EXPECT_TRUE(avro(R"({"type":"map","values":)"s + schema + "}", R"({"f":)"s + json + "}")
                    .starts_with("error: field f: expected"))
        << json;
}

TEST(AvroEncoder, ValuesThatJavaCannotReadAreRefused) {
  const std::string time = R"({"type":"int","logicalType":"time-millis"})";
  EXPECT_EQ(avro(time, "86399999"), R"("23:59:59.999")");
  for (const char* json : {"-1", "86400000"}) EXPECT_TRUE(avro(time, json).contains("a time of day")) << json;
  EXPECT_TRUE(avro(record("R", R"({"name":"a","default":"","type":)"s + kDecimal + "}"), "{}")
                  .contains("its default cannot be used"));
}

TEST(AvroEncoder, AMismatchNamesTheField) {
  const std::string tree = record("R", R"({"name":"a","type":["null",{"type":"array","items":"R"}]})");
  EXPECT_EQ(avro(tree, R"({"a":[{"a":null},{}]})"), "error: field a[1].a: it is required, but is missing");
  EXPECT_EQ(avro(tree, R"({"a":[{"b":1}]})"), "error: field a[0].b: R has no such field");
  EXPECT_EQ(avro(tree, R"({"a":1})"), "error: field a: expected one of [null, array], but got 1");
  EXPECT_EQ(avro(tree, R"({"a":[],"a":[]})"), R"(error: the field "a" occurs twice)");
}

TEST(AvroEncoder, RecordsWithTheSameFieldsMustBeNamed) {
  const std::string id = R"({"name":"id","type":"int"})";
  const std::string events = "[" + record("s.Created", id) + "," + record("s.Deleted", id) + "]";
  EXPECT_TRUE(avro(events, R"({"id":1})").contains("matches both s.Created and s.Deleted"));
  EXPECT_EQ(encoded(SchemaType::kAvro, events, R"({"s.Deleted":{"id":1}})"), "\2\2");
  const std::string wider = record("Wide", id + R"(,{"name":"n","type":"int","default":0})");
  EXPECT_EQ(avro("[" + wider + "," + record("Narrow", id) + "]", R"({"id":1})"), R"({"id":1})");
}

TEST(AvroEncoder, AValueThatDiffersInAvrosJsonEncodingNeedsItsForm) {
  const std::string fields = R"({"name":"note","type":["null","string"]},{"name":"price","type":)";
  const std::string optional = record("R", fields + R"(["null",)" + kDecimal + "]}");
  const auto read = [](const std::string& schema, std::string_view json, AvroJson form) {
    const std::string bytes = encoded(SchemaType::kAvro, schema, json, {}, {}, form);
    return bytes.starts_with("error: ") ? bytes : decoded(SchemaType::kAvro, schema, bytes);
  };
  const char* line = R"({"note":null,"price":{"bytes":"12"}})";
  EXPECT_EQ(read(optional, line, AvroJson::kAvro), R"({"note":null,"price":"125.94"})");
  EXPECT_EQ(read(optional, line, AvroJson::kPlain), R"({"note":null,"price":"12.00"})");
  EXPECT_TRUE(avro(optional, line).starts_with("error: field price.bytes: it has another value"));
  EXPECT_EQ(avro(optional, R"({"note":{"string":"a"},"price":null})"), R"({"note":"a","price":null})");
  EXPECT_EQ(avro(optional, R"({"note":null,"price":{"bytes":12}})"), R"({"note":null,"price":"12.00"})");
  EXPECT_EQ(
      read(optional, R"({"note":"a","price":null})", AvroJson::kAvro),
      R"(error: field note: expected an object with one field whose name is one of [null, string], but got "a")");
  EXPECT_TRUE(read(kMillis, R"("2024-02-29T13:00:00Z")", AvroJson::kAvro).contains("expected an integer"));

  EXPECT_TRUE(avro(record("R", fields + R"("bytes"})"), R"({"note":{"string":"a"},"price":"YWJj"})")
                  .starts_with("error: field price: it has another value"));
  EXPECT_TRUE(
      avro(R"([{"type":"map","values":"string"},"string"])", R"({"string":"a"})").contains("another value"));
}

TEST(AvroEncoder, NestingIsBounded) {
  EXPECT_TRUE(avro(record("R", R"({"name":"r","type":"R","default":{}})"), "{}").contains("too many steps"));
  EXPECT_TRUE(avro(R"("int")", repeated("[", 100'000)).ends_with("100 levels deep"));
}

}  // namespace
}  // namespace penstock::decode::avro_encoder_test
