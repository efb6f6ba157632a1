#include "operator/local/address_book.h"

#include <arpa/inet.h>

#include <algorithm>
#include <set>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "operator/local/object.h"

namespace penstock::local {

namespace {
constexpr int kAddressesMax = 254 * 256;

std::string service_key(const std::string& ns, const std::string& service) {
  return "services/" + ns + "/" + service;
}
}  // namespace

base::Result<> AddressBook::load() {
  if (!disk_.exists(path_)) return {};
  TRY_ASSIGN(const base::Bytes bytes, base::read_file(disk_, path_));
  TRY_ASSIGN(const Json book, parse_json(base::as_text(bytes)));
  for (const auto& [pod, address] : book.items())
    if (address.is_string()) addresses_[pod] = address.get<std::string>();
  if (!addresses_.empty()) network_ = UINT16_MAX;
  for (const auto& [key, address] : addresses_)
    network_ = std::min(network_, static_cast<int>(ntohl(::inet_addr(address.c_str())) >> 8 & 0xffff));
  return {};
}

base::Result<std::string> AddressBook::address_of(const std::string& ns, const std::string& pod) {
  return give(ns + "/" + pod);
}

base::Result<std::string> AddressBook::address_of_service(const std::string& ns, const std::string& service) {
  return give(service_key(ns, service));
}

bool AddressBook::has_service(const std::string& ns, const std::string& service) const {
  return addresses_.contains(service_key(ns, service));
}

base::Result<std::string> AddressBook::give(const std::string& key) {
  if (const auto found = addresses_.find(key); found != addresses_.end()) return found->second;
  std::set<std::string> taken;
  for (const auto& [other, address] : addresses_) taken.insert(address);
  for (int i = network_ * 256 + 2; i < std::min(network_ * 256 + kAddressesMax, 0xffffff); ++i) {
    const std::string address = fmt::format("127.{}.{}.{}", i >> 16, i >> 8 & 255, i & 255);
    if (taken.contains(address)) continue;
    addresses_[key] = address;
    TRY(base::write_file_atomically(disk_, path_, base::as_bytes(Json(addresses_).dump(2) + "\n")));
    return address;
  }
  return base::fail(base::Errc::kLimitExceeded, "no free loopback address for " + key);
}

}  // namespace penstock::local
