apiVersion: v2
name: actorbroker
description: A cluster of Kafka- and AMQP-compatible message brokers
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.28.0-0"
