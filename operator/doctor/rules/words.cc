#include "operator/doctor/rules/words.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text_decoding.h"

namespace penstock::diagnosis {
namespace {

bool is_printable(char c) { return c >= ' ' && c <= '~'; }

// Controls, breaks of lines, and what turns the direction of writing.
bool is_obeyed(std::string_view character) {
  const auto is_within = [&](std::string_view first, std::string_view last) {
    return character >= first && character <= last;
  };
  if (character.size() == 1) return !is_printable(character.front());
  return is_within("\xc2\x80", "\xc2\x9f") || is_within("\xe2\x80\xa8", "\xe2\x80\xae") ||
         is_within("\xe2\x81\xa6", "\xe2\x81\xa9");
}

bool is_plain(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view("._-:,/").contains(c);
}

}  // namespace

std::string span_text(std::int64_t ms) {
  const std::int64_t seconds = std::max<std::int64_t>(ms, 0) / 1000;
  if (seconds < 60) return fmt::format("{}s", seconds);
  if (seconds < 3600) return fmt::format("{}m{}s", seconds / 60, seconds % 60);
  if (seconds < 3 * 86'400) return fmt::format("{}h{}m", seconds / 3600, seconds / 60 % 60);
  return fmt::format("{}d", seconds / 86'400);
}

std::string printable(std::string_view text) {
  std::string shown;
  while (!text.empty()) {
    const std::string_view character = text.substr(0, base::utf8_sequence_bytes(text));
    const bool is_shown = !character.empty() && !is_obeyed(character);
    shown += is_shown ? std::string(character)
                      : fmt::format("\\x{:02x}", static_cast<unsigned char>(text.front()));
    text.remove_prefix(is_shown ? character.size() : 1);
  }
  return shown;
}

std::string kubeconfig_words(std::string_view file, std::string_view context) {
  return (file.empty() ? "" : " --kubeconfig " + shell_word(file)) +
         (context.empty() ? "" : " --context " + shell_word(context));
}

std::string shell_word(std::string_view text) {
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string word = "'";
  for (const char c : text) {
    // For fish a backslash escapes within quotes too.
    if (c == '\'' || c == '\\') {
      word += {'\'', '\\', c, '\''};
    } else {
      word += is_printable(c) ? std::string(1, c) : "'$'" + printable({&c, 1}) + "''";
    }
  }
  return word + "'";
}

}  // namespace penstock::diagnosis
