// Translates the part of Strimzi's JsonPath filters that requiredClaims can express.
#include <algorithm>

#include "base/text.h"
#include "cli/import/strimzi/translators.h"

namespace penstock::importer::strimzi {
namespace {

// Each function that returns a string returns an empty one if the text does not match.
class ClaimCheckParser {
 public:
  explicit ClaimCheckParser(std::string_view text) : rest_(text) {}

  // Alternatives need parentheses next to &&, which binds more tightly.
  Json parse() {
    Json claims = Json::array();
    do {
      const bool is_grouped = eat("(");
      Json claim = term();
      while (eat("||")) {
        const Json other = term();
        if (!claim.contains("values") || !other.contains("values") || other["claim"] != claim["claim"])
          return {};
        if (!is_grouped && (!claims.empty() || eat("&&"))) return {};
        for (const Json& value : other["values"]) claim["values"].push_back(value);
      }
      if (claim.is_null() || (is_grouped && !eat(")"))) return {};
      claims.push_back(std::move(claim));
    } while (eat("&&"));
    return base::trim(rest_).empty() ? claims : Json();
  }

 private:
  bool eat(std::string_view token) {
    rest_ = base::trim_start(rest_);
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  std::string word(std::string_view characters) {
    const std::string_view found = rest_.substr(0, rest_.find_first_not_of(characters));
    rest_.remove_prefix(found.size());
    return std::string(found);
  }

  std::string literal() {
    for (const char* quote : {"'", "\""}) {
      if (!eat(quote)) continue;
      const std::string_view text = rest_.substr(0, rest_.find(quote));
      rest_.remove_prefix(text.size());
      return eat(quote) && !text.contains('\\') ? std::string(text) : "";
    }
    return eat("true") ? "true" : eat("false") ? "false" : word("0123456789");
  }

  // Reads what follows an @.
  std::string path() {
    std::string claim;
    while (rest_.starts_with('.') || rest_.starts_with('[')) {
      eat(".");
      const bool is_quoted = eat("[");
      if (is_quoted && !rest_.starts_with('\'') && !rest_.starts_with('"')) return "";
      const std::string name =
          is_quoted ? literal() : word("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-");
      if (name.empty() || name.find_first_of("']") != std::string::npos || (is_quoted && !eat("]")))
        return "";
      claim += (claim.empty() ? "['" : ".['") + name + "']";
    }
    return claim;
  }

  Json term() {
    std::vector<std::string> values;
    if (!eat("@")) {
      values.push_back(literal());
      if (!(eat("in") || eat("==")) || !eat("@")) return {};
    }
    const std::string claim = path();
    if (values.empty() && eat("==")) {
      values.push_back(literal());
    } else if (values.empty() && (eat("in") || eat("anyof"))) {
      if (!eat("[")) return {};
      do {
        values.push_back(literal());
      } while (eat(","));
      if (!eat("]")) return {};
    }
    if (claim.empty() || std::ranges::count(values, "") > 0) return {};
    Json result = {{"claim", claim}};
    if (!values.empty()) result["values"] = values;
    return result;
  }

  std::string_view rest_;
};

}  // namespace

Json translate_claim_check(std::string_view filter) { return ClaimCheckParser(filter).parse(); }

}  // namespace penstock::importer::strimzi
