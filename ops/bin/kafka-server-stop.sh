#!/usr/bin/env bash
# Stops the brokers started by kafka-server-start.sh with the same $LOG_DIR, and waits for them to exit.
if (($#)); then
    echo "Usage: kafka-server-stop.sh (no arguments). Stops all brokers started by kafka-server-start.sh with the same \$LOG_DIR." >&2
    exit 2
fi
logs=${LOG_DIR:-$(dirname "$(dirname "$(readlink -f "$0")")")/logs}
stopping=()
for pid in $(cat "$logs/pids" 2> /dev/null); do
    # The PID may have been reused.
    [[ $(ps -p "$pid" -o args= 2> /dev/null) == *kafka-server-start* ]] && kill "$pid" && stopping+=("$pid")
done
rm -f "$logs/pids"
((${#stopping[@]})) || { echo "No kafka server to stop" >&2; exit 1; }
for pid in "${stopping[@]}"; do
    while [[ $(ps -p "$pid" -o stat= 2> /dev/null) == [^Z]* ]]; do sleep 0.1; done
done
