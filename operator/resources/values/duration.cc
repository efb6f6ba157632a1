#include "operator/resources/values/duration.h"

#include <charconv>
#include <string>

namespace penstock::resources {

base::Result<std::int64_t> parse_duration_ms(std::string_view text) {
  const auto wrong = [text] {
    return base::fail(base::Errc::kInvalidArgument,
                      "\"" + std::string(text) + "\" is not a valid duration, such as 24h");
  };
  if (text.empty()) return wrong();
  std::int64_t total = 0;
  for (std::string_view rest = text; !rest.empty();) {
    // Of more digits no sum could overflow.
    constexpr std::size_t kDigitsMax = 6;
    std::int64_t count = 0;
    const auto [end, code] = std::from_chars(rest.data(), rest.data() + rest.size(), count);
    const auto digits = static_cast<std::size_t>(end - rest.data());
    if (code != std::errc{} || count < 0 || digits > kDigitsMax || digits == rest.size()) return wrong();
    switch (rest[digits]) {
      case 'h':
        total += count * 3'600'000;
        break;
      case 'm':
        total += count * 60'000;
        break;
      case 's':
        total += count * 1'000;
        break;
      default:
        return wrong();
    }
    rest.remove_prefix(digits + 1);
  }
  return total;
}

}  // namespace penstock::resources
