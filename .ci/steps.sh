# shellcheck shell=bash
# Functions shared by the scripts in this directory. Source this file from the repository root.
set -uo pipefail
export CI=true DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_UI_LANGUAGE=en MSBUILDTERMINALLOGGER=off
export ASPIRE_CLI_TELEMETRY_OPTOUT=1
# The C# compiler is too short-lived to benefit from profile-guided optimization. Disabling it cuts CPU time by a third.
export DOTNET_TieredPGO=0
# Results are kept in files, so that steps in the background can add to them.
results=$(mktemp -d)
touch "$results/summary" "$results/counts"
declare -A lanes=()
trap 'for lane in "${lanes[@]}"; do stop_process "$lane"; done; rm -rf "$results"' EXIT

# Usage: record TEXT [PASSED FAILED SKIPPED]
record() {
  printf '%s\n' "$1" >> "$results/summary"
  echo "${2:-0} ${3:-0} ${4:-0}" >> "$results/counts"
}

# Usage: in_background LANE FUNCTION [ARGUMENTS]
# Runs steps beside the caller's. `await` prints their output.
in_background() {
  (lanes=() && "${@:2}") < /dev/null &> "$results/$1.log" &
  lanes[$1]=$!
}

# Usage: in_background LANE when_idle FUNCTION [ARGUMENTS]
# Gives a lane only the CPU time that nothing else wants. Unlike a niced process, it is preempted as soon as another one wakes up.
when_idle() {
  chrt --idle --pid 0 "$BASHPID" || exit
  # Other steps must not reuse this lane's MSBuild processes, and its test hosts may start slowly.
  MSBUILDDISABLENODEREUSE=1 VSTEST_CONNECTION_TIMEOUT=1800 "$@"
}

# Usage: await LANE...
# Waits for lanes, and ends the run if one of them was aborted or killed.
await() {
  local lane status started
  for lane in "$@"; do
    started=$SECONDS
    wait "${lanes[$lane]}"
    status=$?
    unset "lanes[$lane]"
    cat "$results/$lane.log"
    record "waited for $lane: $((SECONDS - started)) s"
    [ "$status" -eq 0 ] || abort "The background steps '$lane' stopped with exit code $status."
  done
}

# Stops a process and its descendants. A process group wouldn't do, because `timeout` starts its own.
stop_process() {
  local child children
  children=$(pgrep -P "$1")
  kill "$1" 2> /dev/null
  for child in $children; do stop_process "$child"; done
}

# Usage: prepare NAME COMMAND [ARGUMENTS]
# Runs a command that later steps depend on, and ends the run if it fails.
prepare() {
  local name=$1 started=$SECONDS
  shift
  echo "=== $name"
  "$@" || abort "$name: failed in $((SECONDS - started)) s"
  record "$name: $((SECONDS - started)) s"
}

# Installs the clients and servers required by the Category=Process tests.
install_programs() {
  export DEBIAN_FRONTEND=noninteractive
  # The tests start their own servers, so stop Debian packages from starting daemons. Containers already have this policy.
  local policy=/usr/sbin/policy-rc.d own_policy=false started=$SECONDS status
  if [ ! -e "$policy" ]; then printf '#!/bin/sh\nexit 101\n' > "$policy" && chmod +x "$policy" && own_policy=true; fi
  apt-get update -qq &&
    apt-get install -y -qq --no-install-recommends kcat python3-kafka python3-confluent-kafka python3-pika python3-celery \
      python3-lz4 python3-snappy python3-zstandard postgresql prometheus redis-server rsyslog rsyslog-kafka chromium iproute2 \
      burrow libzookeeper-java default-jre-headless gcc libc6-dev e2fsprogs >/dev/null
  status=$?
  if "$own_policy"; then rm "$policy"; fi
  [ "$status" -eq 0 ] || abort "apt-get failed."
  npm ci --silent --prefix tests/Interop/Scripts/node || abort "npm ci failed."
  .ci/rabbitmq > /dev/null || abort "micromamba could not install RabbitMQ."
  .ci/object-stores > /dev/null || abort "Failed to install SeaweedFS or Azurite."
  # The sink tests need DuckDB, which Debian doesn't package. Link only the executable, to keep conda's openssl off the PATH.
  if ! command -v duckdb >/dev/null; then
    local duckdb=$HOME/.cache/actorbroker/duckdb
    [ -x "$duckdb/bin/duckdb" ] || micromamba create -y -q -p "$duckdb" --override-channels -c conda-forge duckdb-cli=1.5.1 >/dev/null ||
      abort "Failed to install DuckDB from conda-forge. Install micromamba, or add duckdb to your PATH."
    ln -sf "$duckdb/bin/duckdb" /usr/local/bin/duckdb
  fi
  record "installs: $((SECONDS - started)) s"
}

build() {
  prepare build dotnet build -c Release
}

# This project isn't in the solution. Requires `build`.
build_amqp_tests() {
  prepare "build of the AMQP tests" dotnet build -c Release -p:BuildProjectReferences=false tests/Interop/Amqp
}

# This project isn't in the solution either, because it needs the Aspire CLI, which contains the orchestrator. Requires `build`.
build_app_host_tests() {
  local version tool
  version=$(sed -n 's/.*"Aspire.Hosting.AppHost" Version="\([^"]*\)".*/\1/p' Directory.Packages.props)
  tool=$HOME/.cache/actorbroker/aspire-$version
  [ -x "$tool/aspire" ] || prepare "Aspire CLI install" dotnet tool install Aspire.Cli --version "$version" --tool-path "$tool"
  PATH=$tool:$PATH prepare "build of the app host tests" dotnet build -c Release -p:BuildProjectReferences=false tests/Interop/AppHost
}

# Builds the documentation site and API reference. Requires the assemblies from `build`.
build_site() {
  prepare "docfx restore" dotnet tool restore
  prepare site dotnet docfx .build/docfx.json --warningsAsErrors
}

# Usage: run_tests NAME LIMIT [TEST_ARGUMENTS]
# The test runner times out individual tests. LIMIT (for example, 20m) guards against the runner itself hanging.
run_tests() {
  local name=$1 limit=$2 started=$SECONDS log=$results/tests.$BASHPID status p f s report searched
  shift 2
  echo "=== $name"
  timeout --kill-after 30s "$limit" dotnet test -c Release "$@" 2>&1 | tee "$log"
  status=${PIPESTATUS[0]}
  # Each project prints a line such as "Passed! - Failed: 0, Passed: 12, Skipped: 0, Total: 12, ...".
  read -r p f s < <(awk '
    /^(Passed|Failed|Skipped)! +-/ {
      match($0, /Failed: *[0-9]+/);  f += substr($0, RSTART + 7, RLENGTH - 7)
      match($0, /Passed: *[0-9]+/);  p += substr($0, RSTART + 7, RLENGTH - 7)
      match($0, /Skipped: *[0-9]+/); s += substr($0, RSTART + 8, RLENGTH - 8)
    }
    END { print p + 0, f + 0, s + 0 }' "$log")
  report="$name: $p passed, $f failed, $s skipped in $((SECONDS - started)) s"
  if searched=$(grep -o 'Searched [0-9].* per minute\.' "$log"); then report+=$'\n'"  $searched"; fi
  # Failures are easy to miss in long logs, so repeat each test's name and the start of its message in the summary.
  if [ "$f" -ne 0 ]; then report+=$'\n'$(grep -A 6 '^  Failed ' "$log" | cut -c 1-300 | head -n 40); fi
  if [ "$f" -eq 0 ] && { [ "$status" -ne 0 ] || [ "$p" -eq 0 ]; }; then
    report+=$'\n'"$name counts as one failure: a test host crashed or hung, or no test ran (exit code $status)."
    f=1
  fi
  record "$report" "$p" "$f" "$s"
}

# Usage: run_simulation NAME LIMIT FILTER
# Profile-guided optimization and less frequent garbage collection shorten a long run by about 25%. The run settings disable the former,
# and they take precedence over the environment.
run_simulation() {
  DOTNET_GCgen0size=0x8000000 run_tests "$1" "$2" --no-build tests/Simulation --filter "$3" \
    -- RunConfiguration.EnvironmentVariables.DOTNET_TieredPGO=1
}

# Usage: run_check NAME LIMIT [BENCHMARK_ARGUMENTS]
# Runs a benchmark that verifies its own results, and counts it as one test.
run_check() {
  run_command "$1" "$2" dotnet run -c Release --no-build --project tests/Benchmarks -- "${@:3}"
}

# Usage: run_command NAME LIMIT COMMAND [ARGUMENTS]
# Runs a command and counts it as one test.
run_command() {
  local name=$1 limit=$2 started=$SECONDS
  shift 2
  echo "=== $name"
  if timeout --kill-after 30s "$limit" "$@"; then
    record "$name: passed in $((SECONDS - started)) s" 1 0 0
  else
    record "$name: failed in $((SECONDS - started)) s" 0 1 0
  fi
}

# Usage: usage_error MESSAGE
# Prints the message and the calling script's "Usage" comment, and exits.
usage_error() {
  echo "$1" >&2
  sed -n 's/^# \(Usage: \.ci\/\)/\1/p' ".ci/${0##*/}" >&2
  exit 2
}

# In the background, this ends the lane, and `await` then ends the run.
abort() {
  record "$1" 0 1 0
  if [ "$BASHPID" -ne $$ ]; then exit 1; fi
  finish
}

# Prints the summary, with the totals on the last line, and exits.
finish() {
  local passed failed skipped
  read -r passed failed skipped < <(awk '{ p += $1; f += $2; s += $3 } END { print p + 0, f + 0, s + 0 }' "$results/counts")
  cat "$results/summary"
  echo "Total time: $((SECONDS / 60)) min $((SECONDS % 60)) s"
  if [ "$skipped" -ne 0 ]; then echo "Skipped tests fail the run, because all their dependencies should be installed."; fi
  echo "$passed passed, $failed failed, $skipped skipped"
  exit $((failed + skipped > 0))
}
