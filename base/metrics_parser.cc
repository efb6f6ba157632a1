#include "base/metrics_parser.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace penstock::base {

std::string MetricSample::label(std::string_view key) const {
  std::string_view rest = labels;
  for (std::size_t equals = 0; (equals = rest.find("=\"")) != std::string_view::npos && equals > 0;) {
    const bool is_wanted = rest.substr(1, equals - 1) == key;
    std::string text;
    std::size_t i = equals + 2;
    for (; i < rest.size() && rest[i] != '"'; ++i) {
      unsigned char byte = rest[i];
      if (byte == '\\' && i + 1 < rest.size()) {
        byte = rest[++i];
      } else if (byte == '%' && i + 3 < rest.size() &&
                 std::from_chars(&rest[i + 1], &rest[i + 3], byte, 16).ptr == &rest[i + 3]) {
        i += 2;
      }
      text += static_cast<char>(byte);
    }
    if (is_wanted) return text;
    rest.remove_prefix(std::min(i + 1, rest.size()));
  }
  return {};
}

std::optional<double> parse_metric_value(std::string_view text) {
  if (text == "+Inf") return HUGE_VAL;
  double number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec == std::errc() && std::isfinite(number) ? std::optional(number) : std::nullopt;
}

void for_each_metric_sample(std::string_view text, const std::function<void(const MetricSample&)>& take) {
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const std::size_t blank = line.rfind(' ');
    if (line.starts_with('#') || blank == std::string_view::npos) continue;
    const std::string_view name = line.substr(0, line.find_first_of("{ "));
    if (const auto value = parse_metric_value(line.substr(blank + 1)))
      take({.name = name, .labels = line.substr(name.size(), blank - name.size()), .value = *value});
  }
}

}  // namespace penstock::base
