#!/usr/bin/env bash
# For compatibility with Kafka tutorials: kafka-storage.sh random-uuid, and kafka-storage.sh format -t UUID -c server.properties
format() {
    local file voters
    while (($#)); do
        case $1 in
            -c | --config) file=${2:-} ;;
            -I | --initial-controllers) voters=${2:-} ;;
        esac
        shift
    done
    # The initial voters define the cluster, and a broker reads them only from its configuration.
    if [[ $voters ]] && ! grep -qs '^controller.quorum.voters=' "$file"; then
        echo "Add this line to ${file:-server.properties} instead: controller.quorum.voters=$(sed -E 's/:[^:,]*(,|$)/\1/g' <<< "$voters")" >&2
        exit 2
    fi
    echo "Nothing to format: the broker creates its directories on first start. The cluster ID is random unless cluster.id is set."
}
case ${1:-} in
    random-uuid) head -c 16 /dev/urandom | base64 | tr '+/' '-_' | tr -d '=' | sed 's/^-/_/' ;;
    format) format "$@" ;;
    *) echo "Usage: kafka-storage.sh random-uuid, or kafka-storage.sh format -t UUID -c server.properties" >&2; exit 2 ;;
esac
