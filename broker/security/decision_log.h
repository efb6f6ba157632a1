// Tells who was refused what, and which ACL would change that.
//
// Bounds: the same refusal is told once in kPause, and no more than kPlaces of all; each is counted in
// penstock_authorization_refusals_total. Threads: any.
#pragma once

#include <array>
#include <atomic>
#include <string>

#include "base/clock.h"
#include "broker/security/acl.h"

namespace penstock::security {

class DecisionLog {
 public:
  static constexpr std::size_t kPlaces = 256;
  static constexpr base::Duration kPause = base::seconds(10);

  // Counts the refusal. Whether it is to be told.
  bool admit(const Access& access, base::MonoTime now);

 private:
  std::array<std::atomic<base::MonoTime>, kPlaces> silent_until_{};  // By the refusal's hash.
};

// Each is one line, whatever the names hold. "'User:bob' at 10.0.0.7 may not Read topic 'orders'"
std::string describe_refusal(const Access& access);
// The arguments of kafka-acls that take the denial back or, without one, grant the access.
// They are empty if no command would grant exactly that.
std::string describe_remedy(const Access& access, const Acl* denial);

}  // namespace penstock::security
