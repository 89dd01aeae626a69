#!/usr/bin/env bash
# Builds the executable as a single file that includes .NET.
set -euo pipefail

if [[ ${1:-} == -* ]]; then
    cat <<'EOF'
publish.sh [PLATFORM...]      .NET runtime identifiers; default: linux-x64 linux-arm64

Writes dist/PLATFORM/actorbroker, the configurations dist/PLATFORM/hocon, and scripts by Kafka's names in dist/PLATFORM/bin.
ACTORBROKER_DIST replaces ./dist.
EOF
    exit 2
fi

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
dist=${ACTORBROKER_DIST:-./dist}
(($#)) || set -- linux-x64 linux-arm64

for platform in "$@"; do
    # Each platform has its own output folder, so that the output of `dotnet build` is not overwritten. Composite would also compile .NET.
    dotnet publish "$root/src/ActorBroker.Server" -c Release -r "$platform" -p:AppendRuntimeIdentifierToOutputPath=true \
        --self-contained -p:PublishSingleFile=true -p:PublishReadyToRunComposite=false
    mkdir -p "$dist/$platform"
    # Only these: the broker needs neither the symbols nor the native library of LMDB.
    cp -r "$root/src/ActorBroker.Server/bin/Release/net10.0/$platform/publish/"{actorbroker,hocon} "$root/ops/"{bin,config} "$dist/$platform"
    echo "$dist/$platform/actorbroker"
done
