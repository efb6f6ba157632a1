#include "cli/home/location.h"

#include <unistd.h>

#include <cstdlib>

#include "cli/home/programs.h"

namespace penstock::cli {

using base::Result;

namespace {

constexpr const char* kCheckoutHome = ".penstock";

}  // namespace

std::string configured_home() {
  const char* home = std::getenv("PENSTOCK_HOME");
  return home == nullptr ? "" : home;
}

std::optional<LocalHome> running_checkout_home() {
  const Result<LocalHome> home = LocalHome::at(kCheckoutHome);
  return home && is_cluster_running(*home) ? std::optional(*home) : std::nullopt;
}

Result<LocalHome> select_home() {
  if (const std::string path = configured_home(); !path.empty()) return LocalHome::at(path);
  if (std::optional<LocalHome> home = running_checkout_home()) return std::move(*home);
  return LocalHome::of_user();
}

std::string local_cluster_kubeconfig() {
  if (const std::string path = configured_home(); !path.empty()) return path + "/kubeconfig";
  if (const std::optional<LocalHome> running = running_checkout_home()) return running->kubeconfig();
  const Result<LocalHome> user = LocalHome::of_user();
  if (user && is_cluster_running(*user)) return user->kubeconfig();
  for (const Result<LocalHome>& home : {LocalHome::at(kCheckoutHome), user}) {
    if (home && ::access(home->path().c_str(), F_OK) == 0) return home->kubeconfig();
  }
  return "";
}

}  // namespace penstock::cli
