// When keys and authorities are replaced, and in which order, so that nobody is refused meanwhile.
//
// Each function takes what a Secret has and gives what it is to have: the same when nothing is due. One step
// is one write, so whoever is killed leaves a state that the next goes on from.
// Threads: any. ERRORS: those of x509.h.
#pragma once

#include <set>
#include <string>

#include "operator/pki/secrets.h"

namespace penstock::pki {

// An authority lasts as long as so many certificates, and is renewed when one of them is left.
inline constexpr int kAuthorityDurations = 10;
// In ca.crt; the oldest go first.
inline constexpr std::size_t kTrustedMax = 4;
// Addresses stay in a certificate when they are wanted no more, since pods come back: up to so many hosts.
inline constexpr std::size_t kHostsKeptMax = 200;

struct Terms {
  std::string common_name;
  std::int64_t now_ms = 0;
  std::int64_t duration_ms = 0;  // Of certificates that are no authority's.
  std::int64_t renew_before_ms = 0;
};

// Replaced at once: the overlap is in the nodes' keys, where it can be seen who has what.
base::Result<Entries> renew_nodes_authority(Entries entries, const Terms& terms);
// Nobody knows what clients trust, so time decides: the next one is in ca.crt for half of what the present
// one has left before it signs, and that one stays there until it ends.
base::Result<Entries> renew_clients_authority(Entries entries, const Terms& terms);

// Whether the nodes are on their way to `signer`.
bool is_changing_authority(const Entries& entries, const KeyPair& signer);
// To another signer in three steps: trust both, show the new one's certificate, trust it alone. The last two
// wait for `is_in_use`: every node has `entries`. Keys that have ended are replaced at once.
base::Result<Entries> renew_node_keys(Entries entries, const KeyPair& signer, std::set<std::string> hosts,
                                      const Terms& terms, bool is_in_use);
// What a node tells that has them in use.
std::string digest_of(Entries entries);

// Their ca.crt decides who logs in. It lacks the authorities above those that sign: a company's root vouches
// for many who may choose their own names. REQUIRES: `authority` is of read_authority().
base::Result<Entries> renew_listener_keys(Entries entries, const Authority& authority,
                                          std::set<std::string> hosts, const Terms& terms);

}  // namespace penstock::pki
