// Which loopback address a pod has: 127.0.0.2, 127.0.0.3 and so on, given once per name and kept. A Service
// has one too when another one has its port on localhost.
//
// On disk:  a JSON object from "NAMESPACE/POD" or "services/NAMESPACE/SERVICE" to the address.
// Threads:  one reactor.
#pragma once

#include <map>
#include <string>

#include "base/disk.h"

namespace penstock::local {

class AddressBook {
 public:
  // An empty book starts at 127.X.Y.2, where X and Y are the bytes of `network`. Others continue in their own
  // network, because the metadata quorum stores its voters' addresses.
  AddressBook(base::Disk& disk, std::string path, std::uint16_t network = 0)
      : disk_(disk), path_(std::move(path)), network_(network) {}

  base::Result<> load();
  // The address of a pod, now or later made. ERRORS: kLimitExceeded, kIo.
  base::Result<std::string> address_of(const std::string& ns, const std::string& pod);
  // The same for a Service.
  base::Result<std::string> address_of_service(const std::string& ns, const std::string& service);
  // Whether it has got one.
  bool has_service(const std::string& ns, const std::string& service) const;

 private:
  base::Result<std::string> give(const std::string& key);

  base::Disk& disk_;
  const std::string path_;
  int network_;
  std::map<std::string, std::string> addresses_;
};

}  // namespace penstock::local
