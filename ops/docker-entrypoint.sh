#!/usr/bin/env bash
# A compose file for one of Kafka's images mounts its volume where that image has its data. The broker uses it, unless log.dirs is set.
for mount in /var/lib/kafka/data:/var/lib/kafka/data /var/lib/kafka:/var/lib/kafka/data /bitnami/kafka:/bitnami/kafka/data /bitnami:/bitnami/kafka/data; do
    if [[ $ACTORBROKER_LOG_DIRS == /var/lib/actorbroker/data ]] && mountpoint -q "${mount%:*}"; then export ACTORBROKER_LOG_DIRS=${mount#*:}; fi
done
exec actorbroker "$@"
