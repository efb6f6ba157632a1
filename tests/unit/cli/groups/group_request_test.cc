#include "cli/groups/group_request.h"

#include <gtest/gtest.h>

namespace penstock::cli::group_request_test {
namespace {

constexpr std::int64_t kNowMs = 1'700'000'000'000;

base::Result<GroupRequest> read(std::vector<std::string> args) {
  const auto options = Options::parse(group_options(), args);
  if (!options) return base::fail(options.error());
  return read_group_request(*options, kNowMs);
}

std::string error_of(std::vector<std::string> args) {
  const auto request = read(std::move(args));
  return request ? "no error" : request.error().what();
}

GroupRequest reset(std::vector<std::string> args) {
  args.insert(args.end(), {"--reset-offsets", "--group", "g", "--all-topics"});
  return read(std::move(args)).value();
}

TEST(GroupRequest, List) {
  EXPECT_FALSE(read({"--list"}).value().shows_state);
  const GroupRequest request = read({"--list", "--state", "--type", "classic, Consumer"}).value();
  EXPECT_TRUE(request.shows_state);
  EXPECT_TRUE(request.states.empty());
  EXPECT_EQ(request.types, (std::vector<std::string>{"Classic", "Consumer"}));
  EXPECT_EQ(read({"--list", "--state", "stable"}).value().states, std::vector<std::string>{"Stable"});
}

TEST(GroupRequest, Describe) {
  const GroupRequest request = read({"--describe", "--group", "b", "--group", "a", "--group", "b"}).value();
  EXPECT_EQ(request.view, GroupView::kOffsets);
  EXPECT_EQ(request.groups, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(read({"--describe", "--state", "--all-groups"}).value().view, GroupView::kState);
  EXPECT_TRUE(read({"--describe", "--members", "--verbose", "--group", "g"}).value().is_verbose);
}

TEST(GroupRequest, EveryWayToReset) {
  EXPECT_EQ(reset({"--to-earliest"}).reset_to, ResetTo::kEarliest);
  EXPECT_EQ(reset({"--to-latest"}).reset_to, ResetTo::kLatest);
  EXPECT_EQ(reset({"--to-current"}).reset_to, ResetTo::kCurrent);
  EXPECT_EQ(reset({"--to-offset", "7"}).number, 7);
  EXPECT_EQ(reset({"--shift-by", "-7"}).number, -7);
  EXPECT_EQ(reset({"--by-duration", "PT1S"}).number, kNowMs - 1000);
  EXPECT_EQ(reset({"--by-duration", "P99999D"}).number, 0);
  EXPECT_EQ(reset({"--to-datetime", "1970-01-01T00:00:01.000"}).number, 1000);
  EXPECT_EQ(reset({"--from-file", "plan.csv"}).plan_file, "plan.csv");
  EXPECT_FALSE(reset({"--to-latest"}).executes);
  EXPECT_TRUE(reset({"--to-latest", "--execute"}).executes);
}

TEST(GroupRequest, TopicsWithPartitions) {
  const GroupRequest request =
      read({"--reset-offsets", "--group", "g", "--to-latest", "--topic", "t:0,12", "--topic", "u"}).value();
  EXPECT_EQ(request.topics[0].partitions, (std::vector<std::int32_t>{0, 12}));
  EXPECT_EQ(request.topics[1].topic, "u");
  EXPECT_TRUE(request.topics[1].partitions.empty());
  EXPECT_EQ(error_of({"--delete-offsets", "--group", "g", "--topic", "t:"}),
            "Invalid topic arg 't:', expected topic name and partitions");
  EXPECT_EQ(error_of({"--delete-offsets", "--group", "g", "--topic", "t:0,x"}),
            "Invalid partition 'x' specified in topic arg 't:0,x'");
}

// A word that an action would ignore could be the one that was to keep the data.
TEST(GroupRequest, RefusesWhatTheActionDoesNotKnow) {
  EXPECT_EQ(error_of({"--delete", "--group", "g", "--dry-run"}),
            "Option \"[dry-run]\" can't be used with option \"[delete]\"");
  EXPECT_EQ(error_of({"--delete", "--group", "g", "--topic", "t"}),
            "Option \"[topic]\" can't be used with option \"[delete]\"");
  EXPECT_EQ(error_of({"--list", "--group", "g"}), "Option \"[group]\" can't be used with option \"[list]\"");
  EXPECT_EQ(error_of({"--list", "--members"}), "Option \"[members]\" can't be used with option \"[list]\"");
  EXPECT_EQ(error_of({"--reset-offsets", "--group", "g", "--all-topics", "--topic", "t", "--to-latest"}),
            "Option \"[topic]\" can't be used with option \"[all-topics]\"");
}

TEST(GroupRequest, AsKafkasToolItIgnoresUnusedOptionsExceptADryRunOfADeletion) {
  using Words = std::vector<std::string>;
  const auto ignored = [](const Words& args) {
    const auto request =
        read_group_request(*Options::parse(group_options(), args), kNowMs, UnusedOptions::kIgnore);
    return request ? request->ignored_options : Words{"refused"};
  };
  EXPECT_EQ(ignored({"--describe", "--group", "g", "--all-topics"}), Words{"all-topics"});
  EXPECT_EQ(ignored({"--delete-offsets", "--group", "g", "--topic", "t", "--execute"}), Words{"execute"});
  EXPECT_EQ(ignored({"--reset-offsets", "--group", "g", "--all-topics", "--topic", "t", "--to-latest"}),
            Words{"topic"});
  EXPECT_EQ(ignored({"--delete", "--group", "g", "--dry-run"}), Words{"refused"});
  EXPECT_EQ(ignored({"--delete-offsets", "--group", "g", "--topic", "t", "--dry-run"}), Words{"refused"});
  EXPECT_EQ(ignored({"--delete", "--group", "g", "--topic", "t"}), Words{"refused"});
  EXPECT_EQ(ignored({"--list", "--group", "g"}), Words{"refused"});
}

// The words of Kafka's own tool.
TEST(GroupRequest, RefusesWhatKafkasToolRefuses) {
  const std::string one_action =
      "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, "
      "--delete-offsets, --validate-regex";
  EXPECT_EQ(error_of({"--group", "g"}), one_action);
  EXPECT_EQ(error_of({"--list", "--delete"}), one_action);
  EXPECT_EQ(error_of({"--describe"}), "Option [describe] takes one of these options: [group], [all-groups]");
  EXPECT_EQ(error_of({"--describe", "--group", "g", "--state", "stable"}),
            "Option [describe] does not take a value for [state]");
  EXPECT_EQ(error_of({"--describe", "--group", "g", "--all-groups"}),
            "Option \"[group]\" can't be used with option \"[all-groups]\"");
  EXPECT_EQ(error_of({"--reset-offsets", "--group", "g", "--to-latest"}),
            "One of the reset scopes should be defined: --all-topics, --topic.");
  EXPECT_EQ(error_of({"--reset-offsets", "--group", "g", "--topic", "t", "--to-latest", "--to-offset", "1"}),
            "Option \"[to-offset]\" can't be used with option \"[to-latest]\"");
  EXPECT_EQ(
      error_of({"--reset-offsets", "--group", "g", "--topic", "t", "--to-latest", "--execute", "--dry-run"}),
      "Option [reset-offsets] only accepts one of [execute] and [dry-run]");
  EXPECT_TRUE(error_of({"--list", "--state", "asleep"}).starts_with("Invalid state list 'asleep'."));
}

}  // namespace
}  // namespace penstock::cli::group_request_test
