apiVersion: v2
name: penstock-operator
description: The operator that runs Kafka clusters, topics and users from KafkaCluster, KafkaTopic and KafkaUser resources.
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: ">=1.29.0-0"
keywords: [kafka, operator, streaming]
