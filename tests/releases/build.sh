#!/usr/bin/env bash
# build.sh COMMIT: builds a release from the history of this repository, once, into .redoubt/releases/COMMIT, and prints that folder.
# The folder's ./redoubt is that release's command line. The build is IL only, which takes a minute and needs no native compiler.
set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." && pwd)
fail() { echo "$1" >&2; exit "${2:-1}"; }

[ $# = 1 ] || fail "Usage: build.sh COMMIT" 2
commit=$1 downloads=$(realpath -m "${REDOUBT_HOME:-$root/.redoubt}")
home=$downloads/releases/$commit

if [ ! -x "$home/redoubt" ]; then
  git -C "$root" cat-file -e "$commit^{commit}" 2>/dev/null ||
    fail "This clone does not have commit $commit; fetch its history: git fetch --unshallow"
  rm -rf "$home/source" "$home/build" "${home:?}/bin"
  mkdir -p "$home/source"
  git -C "$root" archive "$commit" | tar -x -C "$home/source"

  # The release named the .NET of its time, and is built for today's.
  cp "$root/global.json" "$home/source"
  sed -i "s|<TargetFramework>.*</TargetFramework>|$(grep -o '<TargetFramework>.*</TargetFramework>' "$root/Directory.Build.props")|" \
    "$home/source/Directory.Build.props"

  # These two files keep this checkout's settings from reaching a build below it.
  echo 'root = true' >"$home/.editorconfig"
  echo '<Project />' >"$home/Directory.Build.targets"
  rid=linux-x64
  [ "$(uname -m)" != aarch64 ] || rid=linux-arm64
  DOTNET_TieredPGO=0 dotnet msbuild "$home/source/services/publish.proj" -restore -t:Publish -nologo -v:q --disable-build-servers \
    -p:Rid=$rid -p:Compiled=no -p:PublishReadyToRun=false -p:RunAnalyzers=false -p:NuGetAudit=false \
    -p:Work="$home/build" -p:Out="$home/bin" >"$home/build.log" 2>&1 || fail "Release $commit does not build; see $home/build.log"
  rm -rf "$home/build"

  for postgres in "$downloads"/postgres-*/; do
    [ ! -d "$postgres" ] || ln -sfn "${postgres%/}" "$home/"
  done
  cat >"$home/redoubt.new" <<'LAUNCHER'
#!/usr/bin/env bash
home=$(dirname "$(readlink -f "$0")")
export REDOUBT_ROOT=$home/source REDOUBT_HOME=$home REDOUBT_PUBLISHED=$home/bin DOTNET_TieredPGO=0
exec dotnet "$home/bin/Redoubt.Cli/Redoubt.Cli.dll" "$@"
LAUNCHER
  chmod +x "$home/redoubt.new"
  mv "$home/redoubt.new" "$home/redoubt"
fi
echo "$home"
