#!/usr/bin/env bash
# Usage: ops/release/notices.sh SBOM (from the repository root)
# Prints third-party notices for the components in a CycloneDX SBOM. Fails if a component's license text is unavailable.
set -euo pipefail
shopt -s nullglob nocaseglob

cache=$(dotnet nuget locals global-packages --list --force-english-output | sed 's/^global-packages: //')
components=$(jq -r '.components[] | [
    .name, .version, ("\(.name)/\(.version)" | ascii_downcase),
    ([.licenses[]? | .license.id // .expression // empty] | if length == 0 then "unknown" else join(" AND ") end),
    .copyright // ([.authors[]?.name] | if length == 0 then "" else "Copyright (c) " + join(", ") end)] | @tsv' "$1")
declare -A printed_for # Maps the hash of a text to the first component that uses it.

print_once() {
    local component=$1 file=$2 hash
    hash=$(sha256sum < "$file")
    if [[ -n ${printed_for[$hash]:-} ]]; then
        printf '\n--- %s: see the identical text under %s.\n' "${file##*/}" "${printed_for[$hash]}"
    else
        printed_for[$hash]=$component
        printf '\n--- %s\n\n' "${file##*/}"
        tr -d '\r' < "$file"
    fi
}

echo "ActorBroker includes the following third-party software."
while IFS=$'\t' read -r name version directory license copyright; do
    # Prefer the component's own license file to the standard text.
    texts=("$cache/$directory"/licen[cs]e* "src/ActorBroker.Server/Web/Dashboard/assets/vendor/$name".LICENSE*)
    if ((${#texts[@]} == 0)); then
        if [[ $license == Apache-2.0 ]]; then texts=(LICENSE); else texts=("ops/release/licenses/$license.txt"); fi
    fi
    if [[ $license == unknown || ! -f ${texts[0]} ]]; then
        echo "No text for license '$license' of '$name'. Review the license, then update ops/release/licenses or sbom.jq." >&2
        exit 1
    fi
    printf '\n\n======== %s %s (%s) ========\n%s\n' "$name" "$version" "$license" "$copyright"
    for file in "${texts[@]}" "$cache/$directory"/*notice*; do print_once "$name" "$file"; done
done <<< "$components"
