#include "base/argument_reader.h"

#include <vector>

#include <gtest/gtest.h>

namespace penstock::base::argument_reader_test {
namespace {

using Strings = std::vector<std::string>;
using enum ArgumentReader::ShortOptions;

// Reads every argument as an option that has a value.
Strings read_pairs(const Strings& arguments, ArgumentReader::ShortOptions short_options = kSeparateValues) {
  Strings pairs;
  for (ArgumentReader reader(arguments, short_options); reader.next();) {
    const auto value = reader.take_value();
    pairs.push_back(value ? std::string(reader.name()) + " " + *value : value.error().what());
  }
  return pairs;
}

TEST(ArgumentReader, ReadsAttachedAndSeparateValues) {
  EXPECT_EQ(read_pairs({"--a=b=c", "--d", "--e", "--f=", "-g", "-1"}),
            (Strings{"--a b=c", "--d --e", "--f ", "-g -1"}));
}

TEST(ArgumentReader, NamesTheOptionWhoseValueIsMissing) {
  EXPECT_EQ(read_pairs({"--a"}), Strings{"option --a requires a value"});
}

TEST(ArgumentReader, SplitsShortOptionsOnlyOnRequest) {
  const Strings arguments = {"-ab", "-c=d", "-e=", "f"};
  EXPECT_EQ(read_pairs(arguments), (Strings{"-ab -c=d", "-e= f"}));
  EXPECT_EQ(read_pairs(arguments, kAttachedValues), (Strings{"-a b", "-c d", "-e f"}));
}

TEST(ArgumentReader, LooksAheadWithoutConsuming) {
  const Strings arguments = {"--a=1", "--b", "c=d"};
  ArgumentReader reader(arguments);
  ASSERT_TRUE(reader.next());
  EXPECT_EQ(reader.argument(), "--a=1");
  EXPECT_TRUE(reader.has_attached_value());
  EXPECT_FALSE(reader.is_followed_by_value());
  ASSERT_TRUE(reader.next());
  EXPECT_FALSE(reader.has_attached_value());
  EXPECT_TRUE(reader.is_followed_by_value());
  ASSERT_TRUE(reader.next());
  EXPECT_EQ(reader.name(), "c=d");
  EXPECT_FALSE(reader.is_followed_by_value());
  EXPECT_FALSE(reader.next());
}

}  // namespace
}  // namespace penstock::base::argument_reader_test
