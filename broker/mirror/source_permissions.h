// Finds out whether the source may have selected topics or groups that it hides from the mirror's user. Kafka
// leaves those out of its listings without an error, so this requests a name that matches each pattern.
//
// Threads: the reactor of the mirrors. Lifetime: the arguments outlive it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/mirror/findings.h"
#include "broker/mirror/source_client.h"

namespace penstock::mirror {

class SourcePermissions {
 public:
  SourcePermissions(const Spec& spec, SourceClient& source) : spec_(spec), source_(source) {}

  // The source logs each denial, so this checks at first, and then only with `repeats` while something is
  // hidden. ERRORS: those of SourceClient, until one check has succeeded.
  aio::Task<base::Result<>> check(bool repeats);
  void account_for(Findings& findings) const;

 private:
  struct Hidden {
    bool has_topics = false;
    bool has_groups = false;
  };
  aio::Task<base::Result<Hidden>> probe() const;

  const Spec& spec_;
  SourceClient& source_;
  std::optional<Hidden> hidden_;
};

}  // namespace penstock::mirror
