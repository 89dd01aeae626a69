# shellcheck shell=bash
# Shared by .ci/test and .ci/quick. Source this file from the repository root.

# Usage: test_project_of FILE
# Prints the nearest project above a source file if it is a test project, and otherwise nothing.
test_project_of() {
  local directory=$1 project
  until project=$(compgen -G "$directory/*.csproj"); do
    [[ $directory == */* ]] || return 0
    directory=${directory%/*}
  done
  if grep -q '<IsTestProject>true' "$project"; then echo "$project"; fi
}
