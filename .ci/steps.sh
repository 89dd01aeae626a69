# The steps that .ci/run and .ci/long share. Both scripts read this file in the project's root.
set -uo pipefail
export CI=true DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_UI_LANGUAGE=en MSBUILDTERMINALLOGGER=off
# The C# compiler runs for only minutes. Without profiling its own code, it needs a third less CPU time.
export DOTNET_TieredPGO=0
log=$(mktemp)
trap 'rm -f "$log"' EXIT
passed=0 failed=0 skipped=0 report=""

# Installs the clients and servers that the tests with processes use.
install_programs() {
  export DEBIAN_FRONTEND=noninteractive
  # The tests start the servers themselves. While this policy exists, Debian's packages start no daemon. Containers already have it.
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
  # Debian has no DuckDB, which reads the files of sinks. Only the link is in the PATH, because the environment also has an openssl.
  if ! command -v duckdb >/dev/null; then
    local duckdb=$HOME/.cache/actorbroker/duckdb
    [ -x "$duckdb/bin/duckdb" ] || micromamba create -y -q -p "$duckdb" --override-channels -c conda-forge duckdb-cli=1.5.1 >/dev/null ||
      abort "Put duckdb into the PATH, or install micromamba, which gets it from conda-forge."
    ln -sf "$duckdb/bin/duckdb" /usr/local/bin/duckdb
  fi
}

build() {
  local started=$SECONDS
  dotnet build -c Release || abort "The build failed."
  report+="build: $((SECONDS - started)) s"$'\n'
}

# Builds the documents and the reference of the .NET types. It reads the assemblies that `build` has made.
build_site() {
  local started=$SECONDS
  dotnet tool restore && dotnet docfx .build/docfx.json --warningsAsErrors || abort "docfx failed."
  report+="site: $((SECONDS - started)) s"$'\n'
}

# Usage: run_tests NAME LIMIT [ARGUMENTS OF dotnet test]
# The test runner ends a single test that hangs. LIMIT, such as 20m, also ends a runner that hangs.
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
  # The logs of a failed test can be long, so the report at the end repeats its name and the start of its message.
  if [ "$f" -ne 0 ]; then report+=$(grep -A 6 '^  Failed ' "$log" | cut -c 1-300 | head -n 40)$'\n'; fi
  if [ "$f" -eq 0 ] && { [ "$status" -ne 0 ] || [ "$p" -eq 0 ]; }; then
    report+="$name counts as one failure: a test host crashed or hung, or no test ran (exit code $status)."$'\n'
    f=1
  fi
  passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
}

# Usage: run_check NAME LIMIT [ARGUMENTS OF THE BENCHMARKS]
# Runs a benchmark that also checks its results. It counts as one test.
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

# Prints the counts as the last line, and ends the script.
finish() {
  printf '%s' "$report"
  if [ "$skipped" -ne 0 ]; then echo "No test may be skipped here, because all programs are installed."; fi
  echo "$passed passed, $failed failed, $skipped skipped"
  exit $((failed + skipped > 0))
}
