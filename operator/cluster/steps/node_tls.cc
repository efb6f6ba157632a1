// TLS between the nodes. The phase stands in the Secret that they mount, beside their keys, and moves by one
// when all of them have told that they are in it.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/cluster/key_secrets.h"
#include "operator/resources/desired/changes.h"
#include "operator/resources/desired/pod_security.h"

namespace penstock::reconcile {
namespace {

using resources::made_for;
using resources::NodeTls;
using resources::phase_name;

// Nothing watched tells of files that a kubelet has brought.
constexpr auto kAskInterval = base::seconds(1);

// A pod as it was seen, or the template of those that a StatefulSet would make.
struct Member {
  std::string title;
  NodeTls made_for = NodeTls::kOff;
  bool has_broker = true;
  bool is_ready = false;                 // Of a StatefulSet: it has all its pods.
  std::optional<std::string> address{};  // Of a pod.
  bool has_authorizer = false;
};

std::vector<Member> members_of(const ClusterContext& context) {
  std::vector<Member> members;
  std::map<std::string, std::int32_t> counts;
  for (const Json* pod : context.all_pods()) {
    ++counts[context.node_of(*pod).pool];
    members.push_back({"pod " + kube::name_of(*pod), made_for(*pod),
                       kube::label_of(*pod, resources::kComponentLabel) == resources::kBrokerComponent,
                       is_pod_ready(*pod), kube::text_at(*pod, "/status/podIP"),
                       resources::runs_authorizer(*pod)});
  }
  for (const resources::PoolPlan& pool : context.plan.pools) {
    const Json& set = context.live_set(pool.pool);
    const std::int64_t replicas = kube::number_at(set, "/spec/replicas", 0);
    if (replicas == 0) continue;
    members.push_back({"StatefulSet " + kube::name_of(set), made_for(kube::value_at(set, "/spec/template")),
                       pool.has_brokers, counts[pool.pool] >= replicas});
  }
  return members;
}

bool is_node_tls_wanted(const ClusterContext& context) {
  return resources::wants_node_tls(context.cluster, context.identity);
}

bool has_keys(const Member& member) { return member.made_for == NodeTls::kAccept; }
bool shares_clients_port(const Member& member) {
  return member.has_broker && member.made_for == NodeTls::kOff;
}

// The last that all nodes were in.
std::optional<NodeTls> phase_in_status(const ClusterContext& context) {
  return resources::phase_named(kube::text_at(*context.object, "/status/nodeTLS"));
}

// `kept`: as the Secret has it, if there is one. It may be left from a cluster that never started with it.
NodeTls present_phase(const ClusterContext& context, const std::vector<Member>& members,
                      const std::string& kept) {
  const bool has_any_keys = std::ranges::any_of(members, has_keys);
  if (!has_any_keys && std::ranges::any_of(members, shares_clients_port)) return NodeTls::kPlain;
  if (const auto phase = resources::phase_named(kept)) return std::max(*phase, NodeTls::kPlain);
  // A new cluster, or somebody has deleted the Secret.
  if (std::ranges::all_of(members, has_keys))
    return std::max(phase_in_status(context).value_or(NodeTls::kRequire), NodeTls::kAccept);
  return has_any_keys ? NodeTls::kAccept : NodeTls::kPlain;
}

// The first node with keys of which `is_there` does not hold; empty for none. One that is silent and not
// ready serves nobody, and has the Secret as it is when it is back: it holds up no renewal, and no way back.
template <typename Predicate>
aio::Task<std::string> find_late(ClusterContext& context, const std::vector<Member>& members,
                                 Predicate is_there) {
  for (const Member& member : members) {
    if (!has_keys(member) || member.address.value_or("").empty()) continue;
    const auto told = co_await context.deps.brokers.describe_tls(*member.address);
    if (told ? !is_there(*told) : member.is_ready) co_return member.title;
  }
  co_return std::string();
}

// Who keeps the cluster from going on from `phase`; empty for nobody.
aio::Task<std::string> find_behind(ClusterContext& context, const std::vector<Member>& members,
                                   NodeTls phase) {
  const bool is_up = is_node_tls_wanted(context);
  for (const Member& member : members) {
    const bool is_made = phase > NodeTls::kPlain ? has_keys(member) : !shares_clients_port(member);
    if (is_up ? !is_made || !member.is_ready : phase == NodeTls::kPlain && has_keys(member))
      co_return member.title;
    // It would refuse the operator, as soon as that asks by way of a broker without keys.
    if (!is_up && phase == NodeTls::kAccept && !member.has_broker && member.has_authorizer)
      co_return member.title;
  }
  co_return co_await find_late(context, members, [phase, is_up](const TlsInUse& told) {
    const auto own = resources::phase_named(told.phase);
    return own && (is_up ? *own >= phase : *own <= phase);
  });
}

// The phase that the nodes are to be in after this pass.
aio::Task<NodeTls> next_phase(ClusterContext& context, const std::vector<Member>& members, NodeTls phase,
                              StepOutcome& outcome) {
  const auto wait = [&outcome](const std::string& what) {
    outcome.look_again = kAskInterval;
    outcome.findings.push_back(progressing("Changing TLS between nodes: " + what));
  };
  const NodeTls goal = is_node_tls_wanted(context) ? NodeTls::kRequire : NodeTls::kOff;
  if (phase == goal && phase_in_status(context) == goal) co_return phase;
  const std::string behind = co_await find_behind(context, members, phase);
  if (!behind.empty()) {
    wait("waiting for " + behind + " to complete TLS migration phase '" + phase_name(phase) + "'");
    // Those that have left a phase are not all in it any more.
    if (phase_in_status(context) == NodeTls::kRequire) context.security.reached = NodeTls::kDial;
    co_return phase;
  }
  context.security.reached = phase;
  if (phase == goal) co_return phase;
  const auto next = static_cast<NodeTls>(static_cast<int>(phase) + (phase < goal ? 1 : -1));
  wait("moving all nodes to TLS migration phase '" + phase_name(next) + "'");
  co_return next;
}

}  // namespace

StepResult reconcile_node_tls(ClusterContext& context) {
  const std::string& name = context.cluster.meta.name;
  const std::vector<Member> members = members_of(context);
  const auto is_off = [](const Member& member) { return member.made_for == NodeTls::kOff; };
  StepOutcome outcome = StepOutcome::go_on();
  if (!is_node_tls_wanted(context) && std::ranges::all_of(members, is_off)) {
    context.security.reached = NodeTls::kOff;
    co_return outcome;
  }
  CO_TRY_ASSIGN(const pki::Authority authority,
                co_await keep_authority(context, resources::nodes_ca_name(name), "nodes CA",
                                        pki::renew_nodes_authority, outcome));
  CO_TRY_ASSIGN(const KeySecret secret, co_await read_keys(context, resources::node_keys_name(name)));
  pki::Entries entries = secret.entries;
  const NodeTls phase = present_phase(context, members, entries[resources::kPhaseEntry]);
  context.plan.node_tls = co_await next_phase(context, members, phase, outcome);
  entries[resources::kPhaseEntry] = phase_name(std::max(context.plan.node_tls, NodeTls::kPlain));
  bool is_in_use = false;
  if (pki::is_changing_authority(entries, authority.signer)) {
    const auto has_them = [digest = pki::digest_of(entries)](const TlsInUse& told) {
      return told.digest == digest;
    };
    is_in_use = (co_await find_late(context, members, has_them)).empty();
    outcome.look_again = kAskInterval;
  }
  std::set<std::string> hosts = loopback_addresses(context);
  hosts.insert(any_pod_host(context));
  CO_TRY_ASSIGN(entries, pki::renew_node_keys(std::move(entries), authority.signer, std::move(hosts),
                                              terms_of(context, "nodes"), is_in_use));
  CO_TRY(co_await write_keys(context, secret, std::move(entries)));
  co_return outcome;
}

}  // namespace penstock::reconcile
