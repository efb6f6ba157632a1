// Collects the entries of a mirror's account during one pass, with the topics that each of them concerns.
//
// Threads: It is a value. Lifetime: the spec outlives it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kafka/account/account.h"
#include "kafka/mirror/spec.h"

namespace penstock::mirror {

class Findings {
 public:
  explicit Findings(const Spec& spec) : spec_(spec) {}

  // A gap becomes Accepted if the spec names its item. Without topics, it concerns all of them.
  void add(account::State state, std::string item, std::string message, std::vector<std::string> topics = {});

  bool is_accepted(std::string_view item) const;
  // Returns what a planned cutover of these topics has to wait for, or nullopt.
  std::optional<std::string> obstacle_for(const Patterns& topics) const;
  const account::Account& account() const { return account_; }

 private:
  struct Gap {
    account::Entry entry;
    std::vector<std::string> topics;
  };

  const Spec& spec_;
  account::Account account_;
  std::vector<Gap> gaps_;  // Unlike the account, this has all of them.
};

}  // namespace penstock::mirror
