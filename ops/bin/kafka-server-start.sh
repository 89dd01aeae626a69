#!/usr/bin/env bash
# kafka-server-start.sh [-daemon] server.properties [--override KEY=VALUE]...
# With -daemon, returns once the broker is serving clients, or after 5 seconds if it is still waiting for other voters.
# The log and process IDs are written to $LOG_DIR (by default, the logs directory next to bin).
bin=$(dirname "$(readlink -f "$0")")
logs=${LOG_DIR:-$(dirname "$bin")/logs}
mkdir -p "$logs" || exit
# exec keeps the process id that was written to the file.
start=(bash -c 'echo $$ >> "$0" && exec "$@"' "$logs/pids" "$bin/actorbroker" kafka-server-start)
[[ ${1:-} == -daemon ]] || exec "${start[@]}" "$@"

# Use a separate process group so that Ctrl+C in this terminal does not stop the broker.
set -m
exec 3< <(exec nohup "${start[@]}" "${@:2}" 2>> "$logs/server.log" < /dev/null)
# A voter can't serve clients until the other voters are running, and the caller may not start them until this script returns.
limit=()
grep -Eqs '^[[:space:]]*controller\.quorum\.voters.*,' "${2:-}" && limit=(-t 5)
if read -r "${limit[@]}" ready <&3; then
    echo "$ready; log: $logs/server.log"
elif (($? > 128)); then
    # The broker still needs a reader for its ready line.
    nohup cat <&3 >> "$logs/server.log" 2>&1 &
    echo "ActorBroker is starting and will serve clients once it reaches the other voters; log: $logs/server.log"
else
    tail -n 5 "$logs/server.log" >&2
    exit 1
fi
