#!/usr/bin/env bash
# pack.sh OUT URL: packs kubectl redoubt for krew: OUT/kubectl-redoubt.tar.gz, which is to be found at URL, and OUT/redoubt.yaml.
# The archive has a self-contained program for each of PLATFORMS (default: linux-amd64 linux-arm64 darwin-amd64 darwin-arm64).
# Try it with: kubectl krew install --manifest OUT/redoubt.yaml --archive OUT/kubectl-redoubt.tar.gz
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
fail() { echo "$1" >&2; exit "${2:-1}"; }
[ $# = 2 ] || fail "$(sed -n '2,4s/^# //p' "$0")" 2
read -ra platforms <<<"${PLATFORMS:-linux-amd64 linux-arm64 darwin-amd64 darwin-arm64}"
PATH=$PATH:${HOME:-}/.dotnet
command -v dotnet >/dev/null || fail "The .NET SDK 11 is not installed; install it: https://dot.net/download"
mkdir -p "$1"
archive=$1/kubectl-redoubt.tar.gz work=$(mktemp -d)
build=${WORK:-$work/build} # a folder that stays makes the next build short
trap 'rm -rf "$work"' EXIT

for platform in "${platforms[@]}"; do
  [[ $platform =~ ^(linux|darwin)-(amd64|arm64)$ ]] || fail "PLATFORMS has '$platform'; write for example linux-amd64 darwin-arm64" 2
  rid=${platform/darwin/osx} rid=${rid/amd64/x64}
  if ! dotnet publish "$here/../services/Redoubt.Kubectl" -o "$work/$platform" --artifacts-path "$build" --disable-build-servers \
    -r "$rid" --self-contained -p:PublishSingleFile=true -p:RunAnalyzers=false -p:NuGetAudit=false >"$work/log" 2>&1; then
    grep error "$work/log" | sort -u | head -n 5 >&2 || true
    fail "The build for $platform failed; it needs NuGet's runtime and host packs for $rid. Leave that platform out."
  fi
done

tar -czf "$archive" --owner=0 --group=0 -C "$work" "${platforms[@]/%//kubectl-redoubt}" \
  -C "$here" kubectl_complete-redoubt -C "$here/.." LICENSE -C "$here/../packaging" THIRD-PARTY-NOTICES.txt
"$here/manifest.sh" "$archive" "$2" "${platforms[@]}" >"$1/redoubt.yaml"
