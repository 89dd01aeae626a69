#!/usr/bin/env bash
exec "$(dirname "$(readlink -f "$0")")/actorbroker" "$(basename "$0")" "$@"
