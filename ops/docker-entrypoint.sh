#!/usr/bin/env bash
# Compose files written for a Kafka image mount a volume at that image's data directory. Use that volume unless log.dirs is set.
for mount in /var/lib/kafka/data:/var/lib/kafka/data /var/lib/kafka:/var/lib/kafka/data /bitnami/kafka:/bitnami/kafka/data /bitnami:/bitnami/kafka/data; do
    if [[ $ACTORBROKER_LOG_DIRS == /var/lib/actorbroker/data ]] && mountpoint -q "${mount%:*}"; then export ACTORBROKER_LOG_DIRS=${mount#*:}; fi
done
exec actorbroker "$@"
