#include <gtest/gtest.h>

#include "cli/framework/command.h"

namespace penstock::cli::help_test {
namespace {

TEST(Help, ListsTheCommands) {
  const std::string help = general_help();
  EXPECT_TRUE(help.starts_with(R"(Run and manage Kafka clusters on Kubernetes or on this machine.

usage: penstock COMMAND [options]

  acls          List, add and remove ACLs.
                (also called kafka-acls)
  apply         Create or update resources from manifests.
)"));
  EXPECT_TRUE(help.contains("Kafka's tools:\n\n  kafka-broker-api-versions     Show the API versions"));
  for (const Command* command : all_commands()) {
    EXPECT_TRUE(help.contains("\n  " + std::string(command->name) + " ")) << command->name;
    EXPECT_TRUE(help.contains(command->summary)) << command->name;
  }
}

TEST(Help, OfStatus) {
  EXPECT_EQ(help_of(*find_command("status"), "penstock status"),
            R"(Show the status of KafkaClusters, their brokers, and the resources that refer to them.

usage: penstock status [-o json] [-n NAMESPACE] [--check]

options:
  -o, --output FORMAT             Output format: text or json (default text).
  -n, --namespace NS              Show only this namespace (default: all namespaces).
  -A, --all-namespaces            Show all namespaces, even if -n is given.
      --check                     Exit with status 2 if anything is not ready, or 3 if a cluster is ready but degraded.
      --kubeconfig FILE           Kubeconfig file (default: $KUBECONFIG, then the local cluster's, then ~/.kube/config).
      --context NAME              Kubeconfig context to use (default: the current context).
  -h, --help                      Show this help.

JSON fields (unknown values are null):
  clusters[]: namespace, name, clusterId, ready, bootstrapServers, replicas, readyReplicas, generation,
    observedGeneration, conditions[], controllerId, voters[], fencedBrokers, underReplicatedPartitions,
    underMinISRPartitions, offlinePartitions, lastFailover, rollout,
    verdict (healthy, unknown, warning or critical), state[]
  clusters[].balancing: mode, state, reason, message, lastTransitionTime, runningMoves, remainingMoves,
    remainingBytes, copiedBytes, bytesPerSecond, requiredBytesPerSecond, estimatedSeconds, summary,
    notes[]; fields that do not apply are absent
  clusters[].brokers[]: id, pod, pid, address, phase, ready, fenced, restarts, mendedSegments (repaired),
    damagedSegments (corrupt), damage[], throttled[], downNode (present only if it is down)
  clusters[].controllers[]: id, pod, pid, phase, ready, restarts, downNode
  clusters[].deletedTopics[]: topicName, resource, deletionTime
  topics[]: namespace, name, topicName, topicId, cluster, ready, partitions, replicationFactor,
    reassignment, generation, observedGeneration, conditions[]
  resources[]: kind, namespace, name, cluster, clusterNamespace, ready, generation,
    observedGeneration, conditions[], for every other kind; --check ignores backups and restores
  operatorRunning: if it is false, each cluster's ready is null
  operatorSilentSeconds: time since the operator renewed its Lease, present only if that has expired
  forbiddenKinds[]: kinds that you may not list, present only if there are any
  refusedManifests[]: manifests that a local cluster rejected, present only if there are any
)");
}

TEST(Help, EveryCommandHasOne) {
  for (const Command* command : all_commands()) {
    EXPECT_FALSE(command->summary.empty()) << command->name;
    EXPECT_TRUE(command->summary.ends_with('.')) << command->name;
    EXPECT_EQ(find_command(command->name), command);
  }
}

TEST(Help, KafkasToolsAreFoundWithAndWithoutSuffix) {
  for (const char* name : {"kafka-topics", "kafka-topics.sh", "topics"}) {
    EXPECT_EQ(find_command(name), find_command("topics")) << name;
  }
  EXPECT_EQ(find_command("kafka-console-producer.sh"), find_command("produce"));
  EXPECT_EQ(find_command("kafka-console-consumer.sh"), find_command("consume"));
  EXPECT_EQ(find_command("kafka-consumer-groups.sh"), find_command("groups"));
  EXPECT_EQ(find_command("kafka-transactions.sh"), find_command("transactions"));
  EXPECT_EQ(find_command("kafka-log-dirs.sh"), find_command("kafka-log-dirs"));
  EXPECT_EQ(find_command("kafka-nothing.sh"), nullptr);
}

TEST(Run, UnknownWordsEndWith1) {
  for (const auto& args :
       {std::vector<std::string>{"penstock", "nothing"}, std::vector<std::string>{"penstock"},
        std::vector<std::string>{"/x/kafka-topics.sh", "--list", "--foo"},
        std::vector<std::string>{"penstock", "status", "-o", "xml"},
        std::vector<std::string>{"kafka-console-producer"}}) {
    EXPECT_EQ(run(args), 1);
  }
  EXPECT_EQ(run(std::vector<std::string>{"penstock", "version"}), 0);
}

}  // namespace
}  // namespace penstock::cli::help_test
