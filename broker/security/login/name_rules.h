// ssl.principal.mapping.rules: from the subject of a certificate to the name of a user.
//
//   RULE:^CN=(.*?),OU=apps$/$1/L, DEFAULT
//
// Patterns are RE2's, so no subject makes one slow; Java's look-around and back references are refused.
// Threads: immutable. Source: KIP-371.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace re2 {
class RE2;
}

namespace penstock::security {

class NameRules {
 public:
  // ERRORS: kInvalidArgument naming the config and the rule.
  static base::Result<NameRules> parse(std::string_view text);

  // By the first rule that matches all of it; nullopt when none does.
  std::optional<std::string> name_of(const std::string& subject) const;

 private:
  struct Rule {
    std::shared_ptr<const re2::RE2> pattern;  // Null: DEFAULT.
    std::string replacement;
    std::string letters;  // "L", "U" or as they are.
  };
  std::vector<Rule> rules_;
};

}  // namespace penstock::security
