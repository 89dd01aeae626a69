#!/usr/bin/env bash
# Builds all release artifacts. It uploads nothing.
set -euo pipefail

all_platforms=(linux-x64 linux-arm64 win-x64 win-arm64 osx-x64 osx-arm64)

usage() {
    cat <<EOF
Usage: ops/publish.sh [PLATFORM...]

Builds the NuGet packages and a self-contained archive for each platform, with SBOMs, third-party notices and checksums.
Platforms (default: all): ${all_platforms[*]}

The output goes to ./dist, or to \$ACTORBROKER_DIST if set, and replaces the output of any earlier run.
Requires the .NET SDK, jq, zip, GNU tar and sha256sum.
EOF
    exit 2
}

fail() {
    echo "$1" >&2
    exit 1
}

build_packages() {
    dotnet restore "$server" --locked-mode -p:PrecompileServer=false
    dotnet dotnet-CycloneDX "$server/ActorBroker.Server.csproj" --disable-package-restore \
        --set-name ActorBroker --set-version "$version" --output-format Json --output "$work"
    describe ops/release/bundled.json "$dist/actorbroker-$version-tool.cdx.json" "$work/THIRD-PARTY-NOTICES.txt"
    dotnet pack "${options[@]}" -o "$dist/packages" -p:RestoreLockedMode=true \
        -p:IncludeSymbols=true -p:SymbolPackageFormat=snupkg -p:ThirdPartyNotices="$work/THIRD-PARTY-NOTICES.txt"
}

# Usage: describe COMPONENTS SBOM NOTICES
# Writes an SBOM and notices for the broker's NuGet dependencies plus the components in the given JSON file.
describe() {
    jq --slurpfile extra "$1" --from-file ops/release/sbom.jq "$work/bom.json" > "$2"
    ops/release/notices.sh "$2" > "$3"
}

# Prints the runtime packs that the SDK selected for a platform, as SBOM components.
runtime_components() {
    jq '[.libraries | keys[] | capture("^runtimepack[.](?<name>.+)/(?<version>.+)")
        | . + {type: "framework", purl: "pkg:nuget/\(.name)@\(.version)", licenses: [{license: {id: "MIT"}}]}]' \
        "$server/bin/Release/net11.0/$1/actorbroker.deps.json"
}

# Platform-specific restores can't use the committed lock file (see Directory.Build.targets), so compare the results instead.
verify_locked_packages() {
    local query='[.dependencies[] | del(.["Microsoft.NET.ILLink.Tasks"]) | to_entries[]
        | "\(.key) \(.value.resolved) \(.value.contentHash)"] | unique[]'
    jq -r "$query" "$server/packages.lock.json" > "$work/locked"
    jq -r "$query" "$server/obj/platform.lock.json" | diff "$work/locked" - ||
        fail "The packages restored for '$1' differ from packages.lock.json. Delete '$server/obj' and run .ci/update-locks."
}

build_archive() {
    local platform=$1 name=actorbroker-$version-$1 published=$work/$1
    local staging=$work/$name
    # Reuse the portable libraries from build_packages. Composite ReadyToRun is off because it would also recompile .NET itself.
    dotnet publish "$server" "${options[@]}" -r "$platform" --self-contained -o "$published" \
        -p:RestoreRecursive=false -p:BuildProjectReferences=false -p:RunAnalyzers=false -p:AppendRuntimeIdentifierToOutputPath=true \
        -p:PublishSingleFile=true -p:PublishReadyToRunComposite=false
    verify_locked_packages "$platform"

    mkdir "$staging"
    runtime_components "$platform" | cat ops/release/bundled.json - > "$work/components.json"
    describe "$work/components.json" "$dist/$name.cdx.json" "$staging/THIRD-PARTY-NOTICES.txt"
    # The broker needs neither the symbols nor LMDB's native library, so they aren't copied.
    cp -r LICENSE CHANGELOG.md "$published/hocon" ops/config "$staging"
    if [[ $platform == linux-* ]]; then cp -r ops/systemd "$staging"; fi
    if [[ $platform == win-* ]]; then
        cp "$published/actorbroker.exe" "$staging"
        (cd "$work" && zip -qr "$dist/$name.zip" "$name")
    else
        cp -r "$published/actorbroker" ops/bin "$staging"
        tar -czf "$dist/$name.tar.gz" --owner=0 --group=0 --numeric-owner --mode=go=rX -C "$work" "$name"
    fi
    rm -rf "$published" "${dist:?}/$platform"
    mv "$staging" "$dist/$platform"
}

(($#)) || set -- "${all_platforms[@]}"
for platform in "$@"; do
    [[ " ${all_platforms[*]} " == *" $platform "* ]] || usage
done
for tool in dotnet jq zip tar sha256sum; do
    command -v "$tool" > /dev/null || fail "'$tool' was not found. Install it and try again."
done

mkdir -p "${ACTORBROKER_DIST:-dist}"
dist=$(cd "${ACTORBROKER_DIST:-dist}" && pwd)
cd "$(dirname "${BASH_SOURCE[0]}")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
server=src/ActorBroker.Server
version=$(dotnet msbuild "$server" -getProperty:Version)
# ContinuousIntegrationBuild keeps this machine's paths out of the assemblies and symbols.
options=(-c Release -p:ContinuousIntegrationBuild=true)

rm -f "$dist"/actorbroker-*.{zip,tar.gz,cdx.json} "$dist"/packages/ActorBroker*nupkg "$dist/SHA256SUMS"
dotnet tool restore
build_packages
for platform in "$@"; do build_archive "$platform"; done

cd "$dist"
shopt -s nullglob
sha256sum actorbroker-*.{zip,tar.gz,cdx.json} packages/ActorBroker*nupkg > SHA256SUMS
echo "Built ActorBroker $version in $dist."
