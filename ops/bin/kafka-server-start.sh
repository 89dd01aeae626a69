#!/usr/bin/env bash
# kafka-server-start.sh [-daemon] server.properties [--override KEY=VALUE]...
# With -daemon it returns when the broker serves clients, or after 5 seconds if it waits for other voters.
# The log and the process ids are in $LOG_DIR, by default the folder logs beside bin.
bin=$(dirname "$(readlink -f "$0")")
logs=${LOG_DIR:-$(dirname "$bin")/logs}
mkdir -p "$logs" || exit
# exec keeps the process id that was written to the file.
start=(bash -c 'echo $$ >> "$0" && exec "$@"' "$logs/pids" "$bin/actorbroker" kafka-server-start)
[[ ${1:-} == -daemon ]] || exec "${start[@]}" "$@"

# In its own process group, so that Ctrl-C in this terminal does not stop the broker.
set -m
exec 3< <(exec nohup "${start[@]}" "${@:2}" 2>> "$logs/server.log" < /dev/null)
# One of several voters can't serve until the others run, and the caller may start them only after this script has returned.
limit=()
grep -Eqs '^[[:space:]]*controller\.quorum\.voters.*,' "${2:-}" && limit=(-t 5)
if read -r "${limit[@]}" ready <&3; then
    echo "$ready; log: $logs/server.log"
elif (($? > 128)); then
    # The broker still needs a reader for its ready line.
    nohup cat <&3 >> "$logs/server.log" 2>&1 &
    echo "ActorBroker is starting, and serves clients when it has reached the other voters; log: $logs/server.log"
else
    tail -n 5 "$logs/server.log" >&2
    exit 1
fi
