#include "kafka/account/account.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace penstock::account::account_test {

TEST(Account, ListsTheMostSeriousEntriesFirstAndEachOnce) {
  Account account;
  account.add({State::kIncluded, "Topics", "2 topics"});
  account.add({State::kMissing, "Group/a\n", "behind"});
  account.add({State::kIncluded, "Topics", "2 topics"});
  EXPECT_EQ(account.text(),
            "STATE     ITEM      DETAIL\nMissing   Group/a?  behind\nIncluded  Topics    2 topics\n");
  EXPECT_EQ(account.gaps().size(), 1U);
}

TEST(Account, CountsWhatExceedsItsBoundAlsoAfterItWasStored) {
  Account account;
  for (int i = 0; i < 60; ++i) account.add({State::kUnknown, std::to_string(i), std::string(1000, 'x')});
  const auto stored = nlohmann::json(account).get<Account>();
  EXPECT_EQ(stored.entries(), account.entries());
  EXPECT_EQ(stored.gaps().back(), (Entry{State::kUnknown, "More", "10 more items have this state."}));
  EXPECT_EQ(stored.gaps().front().message.size(), 600U);
}

TEST(Account, TakesAnUnreadableStateForAGap) {
  const auto account = nlohmann::json::parse(R"([{"item": "a", "state": "Later"}, 7])").get<Account>();
  EXPECT_EQ(account.gaps().size(), 2U);
}

}  // namespace penstock::account::account_test
