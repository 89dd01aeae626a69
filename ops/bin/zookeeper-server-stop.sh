#!/usr/bin/env bash
# For compatibility with Kafka tutorials: there is nothing to stop.
echo "There is no ZooKeeper to stop."
