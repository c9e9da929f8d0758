#!/usr/bin/env bash
# build.sh development|release HOME: publishes the programs unless they are newer than all sources, and prints their folder.
#   development  HOME/bin, ReadyToRun: quick to build
#   release      HOME/bin.release, storage, compute and the gateway as native programs: what images hold and benchmarks measure
set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd)
kind=${1:-} home=${2:-}

fail() { echo "$1" >&2; exit "${2:-1}"; }

case $kind:$home in
  development:?*) out=$home/bin compiled=assembly what="compiling storage, compute, the gateway, the stream and the command line" ;;
  release:?*) out=$home/bin.release compiled=native what="compiling the release build's native programs, which takes minutes" ;;
  *) fail "Usage: build.sh development|release HOME" 2 ;;
esac
log=$home/build.log

is_current() {
  [ -f "$out/stamp" ] && [ "$(cat "$out/stamp")" = "$root" ] &&
    [ -z "$(find "$root/services" "$root/crds" "$root"/Directory.*.props "$root/global.json" \
      \( -name bin -o -name obj -o -name Redoubt.Kubectl \) -prune -o -type f -newer "$out/stamp" -print -quit)" ]
}

# step DESCRIPTION TARGET: one line on stderr, completed by the time that the step took.
step() {
  local began=$SECONDS status=0
  printf '%s … ' "$1" >&2
  "$root/services/msbuild.sh" "$root/services/publish.proj" "-t:$2" \
    -p:Rid="$rid" -p:Compiled="$compiled" -p:Work="$home/build" -p:Out="$out.new" >"$log" 2>&1 9>&- || status=$?
  if [ "$status" = 0 ]; then echo "$((SECONDS - began)) s" >&2; else echo failed >&2; fi
  return "$status"
}

failed() {
  grep 'error' "$log" | sort -u | head -5 >&2 || true
  fail "The build failed; see $log"
}

build() {
  local sdk
  sdk=$(cd "$root" && dotnet --version 2>/dev/null) || sdk=
  [[ $sdk =~ ^[1-9][0-9]+\. ]] ||
    fail "The .NET SDK 11 is needed and dotnet --version says '${sdk:-nothing that fits global.json}'; install it: https://dot.net/download"
  case $(uname -m) in
    x86_64) rid=linux-x64 ;;
    aarch64) rid=linux-arm64 ;;
    *) fail "Redoubt runs on x86-64 and arm64, not on $(uname -m)." ;;
  esac
  [ "$kind" = development ] || command -v gcc >/dev/null || command -v clang >/dev/null ||
    fail "The release build needs a C compiler to link with; install one: apt-get install gcc libc6-dev"
  rm -rf "$out.new" "$out.old"
  touch "$home/build.begin"
  if ! step "restoring NuGet packages" Restore; then
    if [ "$kind" = release ] || ! grep -qi crossgen "$log"; then failed; fi
    compiled=no
    step "restoring without the ReadyToRun compiler, which the NuGet source lacks; programs will start slower" Restore || failed
  fi
  step "$what" Publish || failed
  printf %s "$root" >"$out.new/stamp"
  touch -r "$home/build.begin" "$out.new/stamp"
  # Running clusters keep the files that they have open.
  [ ! -e "$out" ] || mv "$out" "$out.old"
  mv "$out.new" "$out"
  rm -rf "$out.old"
}

if ! is_current; then
  mkdir -p "$home"
  exec 9>"$home/build.lock"
  flock 9
  is_current || build
fi
echo "$out"
