// The Secrets with a cluster's keys. They are asked for by name each time, created once and then changed only
// as they were seen: no view is old enough for a second authority.
//
// Threads: one reactor. ERRORS: those of the API; kConflict for a Secret of somebody else.
#pragma once

#include <set>
#include <string>

#include "operator/cluster/cluster_context.h"
#include "operator/pki/renewal.h"
#include "operator/resources/cluster/listener_health.h"

namespace penstock::reconcile {

struct KeySecret {
  std::string name;
  std::string version{};  // Empty: there is none.
  pki::Entries entries{};
  bool is_authority = false;  // It is made without an owner, to stay as long as the volumes.
};

aio::Task<base::Result<KeySecret>> read_keys(ClusterContext& context, std::string name);
// Unless it has them. Notes for the status when its certificate ends.
aio::Task<base::Result<>> write_keys(ClusterContext& context, const KeySecret& secret, pki::Entries entries);

// `role`: of its holder, "nodes".
pki::Terms terms_of(const ClusterContext& context, const std::string& role);

using Renew = base::Result<pki::Entries> (*)(pki::Entries entries, const pki::Terms& terms);
// Made if there is none, and renewed if that is due, which `outcome` then tells.
aio::Task<base::Result<pki::Authority>> keep_authority(ClusterContext& context, std::string name,
                                                       std::string role, Renew renew, StepOutcome& outcome);

// That of spec.certificates.caSecretRef, or else our own, kept as above.
aio::Task<base::Result<pki::Authority>> find_clients_authority(ClusterContext& context, StepOutcome& outcome);

// A finding when the certificate of that Secret, which has been noted for the status, has ended or soon will.
void tell_of_end(const ClusterContext& context, const std::string& name, StepOutcome& outcome);

// What fails of one listener holds up changes of the pods, and nothing else.
void note_lack(ClusterContext& context, const base::Result<>& done);

// Reports the problem in the conditions Ready and Degraded. Unlike a lack, it does not hold up changes of
// pods.
void note_problem(ClusterContext& context, const resources::ListenerProblem& problem, StepOutcome& outcome);

// "*.demo-brokers.kafka.svc"
std::string any_pod_host(const ClusterContext& context);
// Returns the wildcard that matches what internal listeners advertise, which includes a cluster domain.
std::string any_advertised_host(const ClusterContext& context);
// Those of the pods under penstock-local, which has no DNS; on Kubernetes none.
std::set<std::string> loopback_addresses(const ClusterContext& context);

}  // namespace penstock::reconcile
