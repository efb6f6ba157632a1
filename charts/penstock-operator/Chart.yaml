apiVersion: v2
name: penstock-operator
description: A Kubernetes operator that manages Kafka clusters, topics and users as KafkaCluster, KafkaTopic and KafkaUser resources.
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.29.0-0"
keywords: [kafka, operator, streaming]
