#include <gtest/gtest.h>

#include "cli/command.h"

namespace penstock::cli::help_test {
namespace {

TEST(Help, ListsTheCommands) {
  const std::string help = general_help();
  EXPECT_TRUE(help.starts_with(R"(Kafka for Kubernetes, and for a laptop without it.

usage: penstock COMMAND [options]

  acls          Show and change who may do what.
                (also called kafka-acls)
  apply         Make clusters and topics what manifests say.
)"));
  EXPECT_TRUE(help.contains("Kafka's tools:\n\n  kafka-broker-api-versions  Show which versions"));
  for (const Command* command : all_commands()) {
    EXPECT_TRUE(help.contains("\n  " + std::string(command->name) + " ")) << command->name;
    EXPECT_TRUE(help.contains(command->summary)) << command->name;
  }
}

TEST(Help, OfStatus) {
  EXPECT_EQ(help_of(*find_command("status"), "penstock status"), R"(Show clusters, their brokers, and topics.

usage: penstock status [-o json] [-n NAMESPACE] [--check]

options:
  -o, --output FORMAT             text or json [text].
  -n, --namespace NS              Only this namespace; all if left out.
  -A, --all-namespaces            All of them, even with -n, as in kubectl.
      --check                     End with 2 when something is not ready, with 3 when a cluster is only degraded.
      --kubeconfig FILE           Where Kubernetes is [$KUBECONFIG, the quickstart's, ~/.kube/config].
      --context NAME              Of the kubeconfig [its current one].
  -h, --help                      This text.

The JSON has clusters[] (namespace, name, clusterId, ready, bootstrapServers, replicas, readyReplicas,
generation, observedGeneration, conditions[], controllerId, voters[], fencedBrokers,
underReplicatedPartitions, underMinISRPartitions, offlinePartitions, lastFailover, rollout,
brokers[] of id, pod, pid, address, phase, ready, fenced, restarts, mendedSegments,
damagedSegments, damage[], throttled[], controllers[] of id, pod, pid, phase, ready, restarts,
deletedTopics[] of topicName, resource, deletionTime) and topics[]
(namespace, name, topicName, topicId, cluster, ready, partitions, replicationFactor, reassignment,
generation, observedGeneration, conditions[]); and refusedManifests[], where the local runtime has
some. What is not known is null.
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
