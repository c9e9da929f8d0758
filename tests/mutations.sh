#!/usr/bin/env bash
# Takes one rule after the other out (tests/mutations/*.patch) and fails unless each is found: tests/mutations.sh [PATCH…]
# A patch's first line is "Found by: PROFILE" (of the simulator) or "Found by: SUITE METHOD". Nothing here is changed.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
[ $# -gt 0 ] || set -- "$here"/mutations/*.patch
mapfile -t patches < <(realpath -- "$@")
work=$(mktemp -d)
trap 'git -C "$here" worktree remove --force "$work/tree" 2>/dev/null; rm -rf "$work"' EXIT
git -C "$here" worktree add --quiet --detach "$work/tree" HEAD
cd "$work/tree"
missed=0
for patch in "${patches[@]}"; do
  git checkout --quiet -- .
  git apply "$patch"
  read -r _ _ finder method <"$patch"
  if [ -n "$method" ]; then
    project=tests/Redoubt.$finder.Tests arguments=(-noColor -method "*$method*") failure='\[FAIL\]'
  else
    project=services/Redoubt.Simulation arguments=(--profile "$finder" --seed 1 --schedules 2000) failure='^seed'
  fi
  dotnet build "$project" -c Release --nologo -v quiet -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false >"$work/build" 2>&1 || { cat "$work/build"; exit 1; }
  exec 3< <(exec env REDOUBT_FULL=1 dotnet "$project/bin/Release/net11.0/${project##*/}.dll" "${arguments[@]}" 2>&1)
  found=$(grep -m1 -E "$failure" <&3 | cut -c1-200) || { found="NOT FOUND"; missed=1; }
  kill $! 2>/dev/null || true
  echo "$(basename "$patch" .patch): $found"
done
exit $missed
