// The expected values are what `kubectl patch --local -o json` 1.34 prints, except where a comment says
// otherwise.
#include "operator/kube/document/reader.h"

#include <gtest/gtest.h>

#include "operator/kube/document/node.h"

namespace penstock::document::reader_test {
namespace {

using namespace std::string_literals;

struct Case {
  std::string input;
  std::string expected;
};

// Returns the documents as JSON, separated by spaces, or the error.
std::string read(const std::string& input, DuplicateKeys duplicates = DuplicateKeys::kLastWins) {
  const auto stream = read_stream(input, duplicates);
  if (!stream) return stream.error().what();
  std::string text;
  for (const Document& document : stream->documents)
    text += (text.empty() ? "" : " ") + document.root->to_json().dump();
  return text;
}

void expect_all(std::initializer_list<Case> cases) {
  for (const Case& one : cases) EXPECT_EQ(read(one.input), one.expected) << one.input.substr(0, 200);
}

std::string repeat(const std::string& text, std::size_t count) {
  std::string out;
  for (std::size_t i = 0; i < count; ++i) out += text;
  return out;
}

TEST(DocumentReader, ResolvesScalarsAsYaml11) {
  expect_all({
      {"[y, Yes, ON, true, n, NO, off, False]", "[true,true,true,true,false,false,false,false]"},
      {"[yEs, tRUE, 'yes', \"on\", nil]", R"(["yEs","tRUE","yes","on","nil"])"},
      {"[~, null, NULL, nULL, '']", R"([null,null,null,"nULL",""])"},
      {"[0440, 0o17, 0x1F, 0b101, -0x10, +12, 089, 00]", "[288,15,31,5,-16,12,89,0]"},
      {"[86_400_000, 1_0.5, 0x_1, _1, .5_0, ._5]", R"([86400000,10.5,1,"_1",0.5,"._5"])"},
      {"[1.0, 1e3, 1., .5, -.5e1, 1e-999, 1e999]", R"([1,1000,1,0.5,-5,0,"1e999"])"},
      {"[9223372036854775807, -9223372036854775808, 9223372036854775808]",
       "[9223372036854775807,-9223372036854775808,9.223372036854776e+18]"},
      {"[1Gi, 1:30, 1.2.3, 2001-01-01, 0x, +, ., 1e, inf, +-1]",
       R"(["1Gi","1:30","1.2.3","2001-01-01","0x","+",".","1e","inf","+-1"])"},
      {"[!!str 5, !!int '5', !!float 5, !!bool 'on', !!null '', ! 5, !own 5, !!binary aGk=]",
       R"(["5",5,5,true,null,"5","5","hi"])"},
      {"{on: 1, 0x10: 2, 1.10: 3, 1000000.0: 4, '010': 5}", R"({"010":5,"1.1":3,"16":2,"1e+06":4,"true":1})"},
      {R"(["it\'s", "\\'", 'a\', b\'c, "\U0001F600"])", R"(["it's","\\'","a\\","b\\'c","😀"])"},
      {"a: |\n  last line", R"({"a":"last line\n"})"},
  });
}

TEST(DocumentReader, ResolvesAliasesAndMergeKeys) {
  expect_all({
      {"a: &x [1]\nb: *x", R"({"a":[1],"b":[1]})"},
      {"<<: {a: 1, b: 1}\nb: 2", R"({"a":1,"b":2})"},
      {"a: 1\n<<: {a: 2}", R"({"a":2})"},
      {"<<: [{a: 1}, {a: 2, b: 2}]", R"({"a":1,"b":2})"},
      {"x: &x {<<: {a: 1}}\nz: {<<: *x, <<: {b: 2}}", R"({"x":{"a":1},"z":{"a":1,"b":2}})"},
      {"'<<': {a: 1}\nb: <<", R"({"<<":{"a":1},"b":"<<"})"},
      {"[&a [&a 1], *a]", "[[1],1]"},
  });
}

TEST(DocumentReader, SplitsStreams) {
  expect_all({
      {"", ""},
      {"# comment\n---\n---\nnull\n", ""},
      {"a: 1\n--- # comment\nb: 2\n...\n---#comment\nc: 3", R"({"a":1} {"b":2} {"c":3})"},
      {"{\"a\":1}{\"b\":2}\n\t{\"c\":3}\n", R"({"a":1} {"b":2} {"c":3})"},
      {"{\"a\":1}\n---\nb: 2", R"({"a":1} {"b":2})"},
      {R"({"a": [1,], b: no})", R"({"a":[1],"b":false})"},
      {R"({"a":"\ud83d\ude00\/", "b":1.0})", R"({"a":"😀/","b":1})"},
  });
}

TEST(DocumentReader, DecodesWhatEditorsSave) {
  expect_all({
      {"\uFEFFa: 1\n---\n\uFEFFb: 2", R"({"a":1} {"b":2})"},
      {"\uFEFF{\"a\":1}{\"b\":2}", R"({"a":1} {"b":2})"},
      {"a: |\r\n  x\r\n---\r\nb: 2\r\n", R"({"a":"x\n"} {"b":2})"},
      {"a: 1\rb: 2\r", R"({"a":1,"b":2})"},
      {"\xff\xfe[\0\xe9\0\x3d\xd8\x00\xde]\0"s, R"(["é😀"])"},
      {"\xfe\xff\0[\0\xe9\xd8\x3d\xde\x00\0]"s, R"(["é😀"])"},
      {"# caf\xe9\na: 1 # \xe9", R"({"a":1})"},
  });
  EXPECT_TRUE(read_stream("a: 1\nb: caf\xe9")
                  .error()
                  .what()
                  .starts_with("line 2: the value of b is not valid UTF-8"));
}

TEST(DocumentReader, KeepsTheLastDuplicateKeyOrRejectsIt) {
  for (const std::string input : {"a: 1\na: 2", "{\"a\": 1,\n\"a\": 2}"}) {
    const std::string cause = "line 2: duplicate key \"a\", already set on line 1";
    EXPECT_EQ(read(input), R"({"a":2})");
    EXPECT_EQ(read_stream(input)->warnings, std::vector{cause + "; the last value is used"});
    EXPECT_EQ(read(input, DuplicateKeys::kReject), cause);
  }
  EXPECT_EQ(read("<<: {a: 1}\na: 2", DuplicateKeys::kReject), R"({"a":2})");
}

TEST(DocumentReader, NamesTheLineAndTheCauseOfAnError) {
  expect_all({
      {"a: 1\nb: \"open\nc: 2\n", "line 2: the quoted string that starts on this line is not closed"},
      {"a: 'open\n---\nb: 2'\n", "line 1: the quoted string that starts on this line is not closed"},
      {"a: [1,\n  2\nb: 3\n",
       "line 3: did not find expected ',' or ']' while parsing a flow sequence that starts on line 1"},
      {"a: 1\nb\nc: 2\n", "line 2: could not find expected ':'"},
      {"a:\n\tb: 1", "line 2: found character that cannot start any token; indent with spaces, not tabs"},
      {"a:\u00A01\nb: 2",
       "line 2: mapping values are not allowed in this context; line 1 has a non-breaking space"},
      {"```yaml\na: 1",
       "line 1: found character that cannot start any token; remove the Markdown code fence"},
      {"a: 1\r\nb: \x01", "line 2: control characters are not allowed"},
      {"a: &x 1\n---\nb: *x", "line 3: unknown anchor \"x\"; quote a string that starts with *"},
      {"a: &x [*x]", "line 1: anchor \"x\" contains itself"},
      {"a: 1\n<<: 2", "line 2: the value of a merge key (<<) must be a mapping or a sequence of mappings"},
      {"{{ .Values.name }}: 1", "line 1: a key must be a string, a number or a boolean"},
      {"\na: .inf", "line 2: JSON cannot represent .inf or .nan; quote the value if it is a string"},
      {"a: !!int x", "line 1: \"x\" is not a valid !!int"},
      {"a: !!binary '*'", "line 1: the !!binary value is not UTF-8 text in valid base64"},
      {"%TAG ! x\n---\n", "line 1: %TAG directives are not supported"},
      {"{\"a\": 1}\n,", "line 2: invalid JSON: unexpected ','; expected '[', '{', or a literal"},
      {"{\r\n\"a\": 1\r\n\"b\": 2}", "line 3: invalid JSON: unexpected string literal; expected '}'"},
      {"{\"a\": 1}\n---\nb: c: d", "line 3: mapping values are not allowed in this context"},
      // kubectl silently ignores the second mapping.
      {"a: 1\n...\nb: 2", "line 3: did not find expected <document start>"},
  });
}

TEST(DocumentReader, ReadsExactlyOneJsonValue) {
  EXPECT_EQ(read_json("[1]\n", DuplicateKeys::kReject).value()->to_json().dump(), "[1]");
  for (const char* input : {"", "1,", "{} {}", "a: 1", "[1,]"})
    EXPECT_FALSE(read_json(input, DuplicateKeys::kReject)) << input;
}

TEST(DocumentReader, FindsTheLineOfAField) {
  for (const char* input : {"a:\n  b.c:\n  - 1\n  - d: 2\n", "{\"a\": {\n\"b.c\": [\n1,\n{\"d\": 2}]}}"}) {
    const NodePtr root = read_stream(input)->documents.at(0).root;
    EXPECT_EQ(root->line_of("a.b.c"), 2);
    EXPECT_EQ(root->line_of("a.b.c[0]"), 3);
    EXPECT_EQ(root->line_of("a.b.c[1].d.missing"), 4);
    EXPECT_EQ(root->line_of("a.b.c[7]"), 2);
  }
}

TEST(DocumentReader, EnforcesItsLimitsPerFile) {
  const std::string values = "the number of values, with aliases expanded, exceeds the limit of 300000";
  const std::string depth = "the nesting depth exceeds the limit of 100";
  const std::string wide = "- &a [" + repeat("1,", 999) + "]\n- [" + repeat("*a,", 200) + "]\n";
  const std::string deepest = repeat("[", kDepthMax) + repeat("]", kDepthMax);
  EXPECT_TRUE(read_stream(wide));
  EXPECT_TRUE(read_stream("a: '" + repeat("[", 1000) + "'"));
  expect_all({
      {deepest, deepest},
      {"[" + deepest + "]", "line 1: " + depth},
      {repeat("{\"a\":", 100'000), "line 1: " + depth},
      {repeat("- ", 100'000), "line 1: " + depth},
      {"- &a " + deepest.substr(1, deepest.size() - 2) + "\n- [*a]", "line 2: " + depth},
      {wide + "---\n" + wide, "line 5: " + values},
      {"- &a " + repeat("x", 1 << 20) + "\n- [" + repeat("*a,", 16) + "]",
       "line 2: the size in bytes, with aliases expanded, exceeds the limit of 16777216"},
      {repeat("{}", kDocumentsMax + 1), "line 1: the number of documents exceeds the limit of 10000"},
      {std::string(kFileBytesMax + 1, ' '), "the input is larger than the limit of 4194304 bytes"},
  });
  EXPECT_EQ(read_file("/dev/zero").error().what(), "/dev/zero is larger than the limit of 4194304 bytes");
}

}  // namespace
}  // namespace penstock::document::reader_test
