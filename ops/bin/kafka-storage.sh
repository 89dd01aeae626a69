#!/usr/bin/env bash
# For tutorials: kafka-storage.sh random-uuid, and kafka-storage.sh format -t UUID -c server.properties
format() {
    local file voters
    while (($#)); do
        case $1 in
            -c | --config) file=${2:-} ;;
            -I | --initial-controllers) voters=${2:-} ;;
        esac
        shift
    done
    # The first voters decide what the cluster is, and a broker reads them only from its configuration.
    if [[ $voters ]] && ! grep -qs '^controller.quorum.voters=' "$file"; then
        echo "Add this line to ${file:-server.properties} instead: controller.quorum.voters=$(sed -E 's/:[^:,]*(,|$)/\1/g' <<< "$voters")" >&2
        exit 2
    fi
    echo "Nothing to format: a broker creates its directories at the first start. A new cluster gets a random id, or that of cluster.id."
}
case ${1:-} in
    random-uuid) head -c 16 /dev/urandom | base64 | tr '+/' '-_' | tr -d '=' | sed 's/^-/_/' ;;
    format) format "$@" ;;
    *) echo "kafka-storage.sh random-uuid, or kafka-storage.sh format -t UUID -c server.properties" >&2; exit 2 ;;
esac
