#include "base/identity/credentials.h"

#include <algorithm>

namespace penstock::identity {

bool is_same(const Credentials& one, const Credentials& other) {
  return one.key.id == other.key.id && one.key.secret.text == other.key.secret.text &&
         one.key.session_token.text == other.key.session_token.text && one.token.text == other.token.text;
}

bool is_visible_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char character) { return character > ' ' && character <= '~'; });
}

bool is_well_formed(const AccessKey& key) {
  return !key.id.empty() && !key.secret.text.empty() && is_visible_ascii(key.id) &&
         is_visible_ascii(key.session_token.text);
}

}  // namespace penstock::identity
