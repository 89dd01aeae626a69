# Functions shared by .ci/run and .ci/long. Source this file from the repository root.
set -uo pipefail
export CI=true DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_UI_LANGUAGE=en MSBUILDTERMINALLOGGER=off
# The C# compiler is too short-lived to benefit from profile-guided optimization. Disabling it cuts CPU time by a third.
export DOTNET_TieredPGO=0
log=$(mktemp)
trap 'rm -f "$log"' EXIT
passed=0 failed=0 skipped=0 report=""

# Installs the clients and servers required by the Category=Process tests.
install_programs() {
  export DEBIAN_FRONTEND=noninteractive
  # The tests start their own servers, so stop Debian packages from starting daemons. Containers already have this policy.
  local policy=/usr/sbin/policy-rc.d own_policy=false status
  if [ ! -e "$policy" ]; then printf '#!/bin/sh\nexit 101\n' > "$policy" && chmod +x "$policy" && own_policy=true; fi
  apt-get update -qq &&
    apt-get install -y -qq --no-install-recommends kcat python3-kafka python3-confluent-kafka python3-pika python3-celery \
      python3-lz4 python3-snappy python3-zstandard postgresql prometheus redis-server rsyslog rsyslog-kafka chromium iproute2 \
      burrow libzookeeper-java default-jre-headless >/dev/null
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
}

build() {
  local started=$SECONDS
  dotnet build -c Release || abort "The build failed."
  report+="build: $((SECONDS - started)) s"$'\n'
}

# Builds the documentation site and API reference. Requires the assemblies from `build`.
build_site() {
  local started=$SECONDS
  dotnet tool restore && dotnet docfx .build/docfx.json --warningsAsErrors || abort "docfx failed."
  report+="site: $((SECONDS - started)) s"$'\n'
}

# Usage: run_tests NAME LIMIT [TEST_ARGUMENTS]
# The test runner times out individual tests. LIMIT (for example, 20m) guards against the runner itself hanging.
run_tests() {
  local name=$1 limit=$2 started=$SECONDS status p f s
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
  report+="$name: $p passed, $f failed, $s skipped in $((SECONDS - started)) s"$'\n'
  # Failures are easy to miss in long logs, so repeat each test's name and the start of its message in the summary.
  if [ "$f" -ne 0 ]; then report+=$(grep -A 6 '^  Failed ' "$log" | cut -c 1-300 | head -n 40)$'\n'; fi
  if [ "$f" -eq 0 ] && { [ "$status" -ne 0 ] || [ "$p" -eq 0 ]; }; then
    report+="$name counts as one failure: a test host crashed or hung, or no test ran (exit code $status)."$'\n'
    f=1
  fi
  passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
}

# Usage: run_check NAME LIMIT [BENCHMARK_ARGUMENTS]
# Runs a benchmark that verifies its own results, and counts it as one test.
run_check() {
  run_command "$1" "$2" dotnet run -c Release --no-build --project tests/Benchmarks -- "${@:3}"
}

# Usage: run_command NAME LIMIT COMMAND [ARGUMENTS]
# Runs a command and counts it as one test.
run_command() {
  local name=$1 limit=$2 started=$SECONDS result=passed
  shift 2
  echo "=== $name"
  timeout --kill-after 30s "$limit" "$@" || result=failed
  if [ "$result" = passed ]; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
  report+="$name: $result in $((SECONDS - started)) s"$'\n'
}

abort() {
  report+="$1"$'\n'
  failed=$((failed + 1))
  finish
}

# Prints the summary, with the totals on the last line, and exits.
finish() {
  printf '%s' "$report"
  if [ "$skipped" -ne 0 ]; then echo "Skipped tests fail the run, because all their dependencies should be installed."; fi
  echo "$passed passed, $failed failed, $skipped skipped"
  exit $((failed + skipped > 0))
}
