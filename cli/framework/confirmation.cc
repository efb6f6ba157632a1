#include "cli/framework/confirmation.h"

#include <iostream>
#include <string>

#include <fmt/format.h>

namespace penstock::cli {

base::Result<> confirm_permanent_deletion(std::string_view what) {
  fmt::print(stderr, "Permanently delete {}? [y/N] ", what);
  std::string answer;
  if (!std::getline(std::cin, answer)) {
    fmt::print(stderr, "\n");
    return base::fail(
        base::Errc::kInvalidArgument,
        "standard input closed before the deletion was confirmed; use --yes to skip the confirmation");
  }
  if (answer == "y" || answer == "Y" || answer == "yes") return {};
  return base::fail(base::Errc::kInvalidArgument, "the deletion was not confirmed, so nothing was changed");
}

}  // namespace penstock::cli
