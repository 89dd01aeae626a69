#!/usr/bin/env bash
# Compose files written for a Kafka image mount a volume at that image's data directory. Use that volume unless log.dirs is set.
for mount in /var/lib/kafka/data:/var/lib/kafka/data /var/lib/kafka:/var/lib/kafka/data /bitnami/kafka:/bitnami/kafka/data /bitnami:/bitnami/kafka/data; do
    if [[ $ACTORBROKER_LOG_DIRS == /var/lib/actorbroker/data ]] && mountpoint -q "${mount%:*}"; then export ACTORBROKER_LOG_DIRS=${mount#*:}; fi
done
case ${ENABLE_SCHEMA_REGISTRY:-false} in
    true) if [[ ${1:-} == serve ]]; then set -- "$@" --schema-registry 0.0.0.0:8081; fi ;;
    false) ;;
    *) echo "Invalid value '$ENABLE_SCHEMA_REGISTRY' for ENABLE_SCHEMA_REGISTRY. Expected true or false." >&2; exit 2 ;;
esac
exec actorbroker "$@"
