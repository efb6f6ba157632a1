#include "cli/partition_file.h"

#include <gtest/gtest.h>

namespace penstock::cli::partition_file_test {
namespace {

std::string error_of(std::string_view text) {
  const auto entries = parse_partitions(text);
  return entries ? "no error" : entries.error().what();
}

TEST(PartitionFile, HasPartitionsWithWhatElseIsSaidOfThem) {
  const auto entries =
      parse_partitions(R"({"version": 1, "partitions": [{"topic": "t", "partition": 3, "offset": 7}]})")
          .value();
  ASSERT_EQ(entries.size(), 1U);
  EXPECT_EQ(entries[0].where.to_string(), "t-3");
  EXPECT_EQ(number_of(entries[0].fields, "offset"), 7);
  EXPECT_FALSE(text_of(entries[0].fields, "offset"));
}

TEST(PartitionFile, SaysWhatIsWrong) {
  EXPECT_EQ(error_of("["), "The input string is not a valid JSON");
  EXPECT_EQ(error_of("[]"), "The input string is not a valid JSON");
  EXPECT_EQ(error_of("{}"), "Missing partitions field");
  EXPECT_EQ(error_of(R"({"version": 2})"), "Not supported version field value 2");
  EXPECT_EQ(error_of(R"({"partitions": [1]})"), "'partitions' has 1, which is no object");
  EXPECT_EQ(error_of(R"({"partitions": [{"topic": "t", "partition": "0"}]})"),
            R"({"partition":"0","topic":"t"} has no 'partition' that is a number)");
  EXPECT_EQ(error_of(R"({"partitions": [{"topic": "t", "partition": 0}, {"topic": "t", "partition": 0}]})"),
            "The file contains duplicate topic partitions: t-0");
  EXPECT_EQ(error_of(std::string(5000, '[')), "The input is nested too deeply");
}

}  // namespace
}  // namespace penstock::cli::partition_file_test
