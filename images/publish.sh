#!/usr/bin/env bash
# publish.sh OUT PROJECT...: publishes the release build into one folder: storage, compute and the gateway as native programs, the operator and the stream as
# ReadyToRun for a .NET runtime beside it. The Dockerfiles and rootfs.sh call it.
# TARGETARCH=amd64 or arm64: for that processor; where this is another, it needs clang and Debian's cross toolchain.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
out=$(realpath -m "$1"); shift
target=${TARGETARCH:-$(uname -m)}
case $target in
  x86_64 | amd64) rid=linux-x64 machine=x86_64 ;;
  aarch64 | arm64) rid=linux-arm64 machine=aarch64 ;;
  *) echo "no image for $target" >&2; exit 1 ;;
esac
cross=()
[ "$machine" = "$(uname -m)" ] || cross=(-p:CppCompilerAndLinker=clang "-p:ObjCopyName=$machine-linux-gnu-objcopy")
work=${WORK:-$root/.redoubt/images/build}
for project in "$@"; do
  echo "compiling $project for $rid" >&2
  dotnet publish "$root/$project" -c Release -r "$rid" -o "$out" --nologo -v q -clp:NoSummary "${cross[@]}" \
    -p:Compiled=native -p:DebugType=none -p:RunAnalyzers=false -p:NuGetAudit=false -p:ArtifactsPath="$work"
  # A scanner cannot see the packages inside a native program; it reads them from this file.
  name=$(basename "$root/$project"/*.csproj .csproj)
  [ -e "$out/$name.dll" ] || cp "$work/bin/$name/release_$rid/$name.deps.json" "$out/"
done
# What Windows and other processors would need of the native libraries.
find "$out/runtimes" -mindepth 1 -maxdepth 1 ! -name "$rid" -exec rm -rf {} + 2>/dev/null || true
rm -f "$out"/librocksdb-*.so "$out"/*.staticwebassets.*
