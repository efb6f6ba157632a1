// What the operator knows of the machines that brokers run on. It may not be allowed to look at them.
//
// Threads: pure functions of what the store has.
#pragma once

#include <set>
#include <string>

#include "operator/kube/object/object.h"

namespace penstock::reconcile {

struct Store;

// A Node can take 50 KB, because it lists all its images.
inline constexpr int kNodesPerPage = 50;

// What is kept of a Node: these labels, its taints and pod CIDRs, and what the next four functions look at.
// The rest is large and changes all the time, and there may be thousands of them. A label that the node does
// not have is kept too, as null.
kube::Json trim_node(const kube::Json& node, const std::set<std::string>& labels);

// Returns whether the node is cordoned, or an autoscaler has tainted it for removal.
bool is_cordoned(const kube::Json& node);
// Returns whether Karpenter has begun to drain the node.
bool is_drained_by_karpenter(const kube::Json& node);
// Somebody has said that it is shut down and that nothing runs there any more.
bool is_out_of_service(const kube::Json& node);
// Returns whether the node's kubelet is unhealthy or has stopped reporting. That does not prove that its pods
// have stopped.
bool is_not_ready(const kube::Json& node);

// The node's label, as the pod has it where Kubernetes copies it (1.35), else from the node; empty when
// neither tells.
std::string topology_of(const Store& store, const kube::Json& pod, const std::string& key);

// Whether the store would tell if the node had this label.
bool is_label_known(const Store& store, const std::string& node, const std::string& key);

}  // namespace penstock::reconcile
