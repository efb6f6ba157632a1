#include "base/identity/variables.h"

#include <unistd.h>

#include "base/text.h"

namespace penstock::identity {

base::Properties cloud_variables() {
  base::Properties variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::size_t equals = text.find('=');
    const std::string_view name = text.substr(0, equals);
    const bool is_used = name.starts_with("AWS_") || name.starts_with("AZURE_") ||
                         name == kGoogleTokenVariable || name == kGoogleMetadataVariable || name == "HOME" ||
                         base::to_upper(name).ends_with("_PROXY");
    if (is_used && equals != text.npos) variables.emplace(name, text.substr(equals + 1));
  }
  return variables;
}

std::string variable_or_empty(const base::Properties& environment, std::string_view name) {
  const auto found = environment.find(name);
  return found == environment.end() ? "" : std::string(base::trim(found->second));
}

}  // namespace penstock::identity
