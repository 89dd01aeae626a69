#!/usr/bin/env bash
# For compatibility with Kafka tutorials: there is nothing to start.
echo "ActorBroker does not use ZooKeeper. Start the broker with: kafka-server-start.sh config/server.properties"
