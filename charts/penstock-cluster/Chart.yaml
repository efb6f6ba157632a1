apiVersion: v2
name: penstock-cluster
description: A Kafka cluster with its topics and users, as resources for the Penstock operator.
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.29.0-0"
keywords: [kafka, streaming]
