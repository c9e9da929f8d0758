#!/usr/bin/env bash
# Takes one fix after the other out (tests/mutations/*.patch) and says which seed of the simulation finds that: tests/mutations.sh [PATCH…]
# A fix that no schedule misses is one that the simulation does not express. Takes minutes; nothing here is changed.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
[ $# -gt 0 ] || set -- "$here"/mutations/*.patch
mapfile -t patches < <(realpath -- "$@")
work=$(mktemp -d)
trap 'git -C "$here" worktree remove --force "$work/tree" 2>/dev/null; rm -rf "$work"' EXIT
git -C "$here" worktree add --quiet --detach "$work/tree" HEAD
cd "$work/tree"
for patch in "${patches[@]}"; do
  git checkout --quiet -- .
  git apply "$patch"
  dotnet build services/Redoubt.Simulation -c Release --nologo -v quiet -p:RunAnalyzers=false >"$work/build" 2>&1 || { cat "$work/build"; exit 1; }
  exec 3< <(exec dotnet services/Redoubt.Simulation/bin/Release/net10.0/Redoubt.Simulation.dll --seed 1 --schedules 500)
  found=$(grep -m1 -E '^(seed|500 schedules)' <&3 | cut -c1-200)
  kill $! 2>/dev/null || true
  [[ $found == seed* ]] || found="not found in 500 schedules"
  echo "$(basename "$patch" .patch): $found"
done
