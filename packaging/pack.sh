#!/usr/bin/env bash
# pack.sh PROGRAMS OUT URL [PLATFORM...]: what ./redoubt pack runs. Progress goes to stderr, and nothing to stdout.
#   PROGRAMS  the folder that services/build.sh has published
#   URL       what the krew manifest puts before the name of the plugin's archive; may be empty
#   PLATFORM  of the kubectl plugin; the default is this machine's
# DOTNET_ROOT names the .NET installation whose runtime goes into the tarball.
set -euo pipefail
umask 022
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
fail() { echo "$1" >&2; exit "${2:-1}"; }
[ $# -ge 3 ] || fail "Usage: pack.sh PROGRAMS OUT URL [PLATFORM...]" 2
programs=$1 out=$2 url=$3 machine=$(uname -m) runtime=${DOTNET_ROOT:?}
shift 3
platform=${machine/x86_64/amd64} platform=linux-${platform/aarch64/arm64}
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$root/Directory.Build.props")
name=redoubt-$version-linux-$machine
PATH=$runtime:$PATH

[ -f "$programs/stamp" ] || fail "$programs is not a published build; run ./redoubt pack at the top of the checkout."
command -v cc >/dev/null || fail "No C compiler is installed, and pgshim needs one; install it: apt-get install gcc libc6-dev"
{ mkdir -p "$out" && [ -w "$out" ]; } 2>/dev/null || fail "$out is not a writable directory; choose another one with --out."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
files=$work/files top=$work/$name lib=$work/$name/lib
mkdir -p "$files" "$lib"

# archive FILE TAR-ARGUMENTS...
archive() { tar -czf "$files/$1" --sort=name --owner=0 --group=0 --numeric-owner --mode=u+rwX,go=rX "${@:2}"; }

# The layout of lib is that of services/Redoubt.Local/Toolchain/Installation.cs.
collect_programs() {
  cp -RL "$programs"/Redoubt.{Cli,Storage,Compute,Gateway,Stream} "$lib/"
  rm -f "$lib"/Redoubt.Cli/Redoubt.{Cli,Tools} "$lib"/*/librocksdb-*.so "$lib"/*/*.staticwebassets.*
  find "$lib" -name '*.dll' -exec chmod 644 {} +
  TARGETARCH=$machine "$root/images/pgshim.sh" "$lib/pgshim/pgshim.so"
  cp "$root"/{LICENSE,CHANGELOG.md} "$root/packaging/THIRD-PARTY-NOTICES.txt" "$top/"
  cp "$lib/Redoubt.Stream/librdkafka-LICENSES.txt" "$top/THIRD-PARTY-NOTICES-LIBRDKAFKA.txt"
  [ ! -f "$runtime/ThirdPartyNotices.txt" ] || cp "$runtime/ThirdPartyNotices.txt" "$top/THIRD-PARTY-NOTICES-DOTNET.txt"
}

write_build_id() {
  local digest
  digest=$(cd "$lib" && find . -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum | sha256sum)
  echo "$version-$machine-${digest:0:12}" >"$lib/build-id"
}

pack_tool() {
  local tool=$work/tool
  write_build_id
  mkdir -p "$tool/tools/net11.0"
  cp -Rl "$lib" "$tool/tools/net11.0/any"
  cp "$root/packaging/DotnetToolSettings.xml" "$tool/tools/net11.0/any/"
  cp "$top"/{LICENSE,*.txt} "$root/packaging/redoubt.nuspec" "$tool/"
  (cd "$root" && dotnet pack "$tool/redoubt.nuspec" --output "$files" --property "version=$version" --property "machine=$machine") \
    >"$work/log" 2>&1 </dev/null || fail "dotnet pack failed: $(tail -n 1 "$work/log")"
}

# newest FOLDER: the subfolder of the highest version 11.
newest() { (cd "$runtime" && printf '%s\n' "$1"/11.* | sort -V | tail -n 1); }

pack_tarball() {
  local parts=(dotnet "$(newest host/fxr)") framework
  # The command line and the stream need the base framework and ASP.NET Core.
  while read -r framework; do
    parts+=("$(newest "shared/$framework")")
  done < <(grep -hoE 'Microsoft\.[A-Za-z]+\.App' "$lib"/*/*.runtimeconfig.json | sort -u)
  mkdir "$lib/dotnet"
  (cd "$runtime" && cp -RL --parents "${parts[@]}" "$lib/dotnet/")
  write_build_id
  cp -R "$root/packaging/redoubt" "$root/examples" "$top/"
  archive "$name.tar.gz" -C "$work" "$name"
}

echo "packing the .NET tool" >&2
collect_programs
pack_tool
echo "packing the tarball" >&2
pack_tarball
echo "packing the chart" >&2
archive "redoubt-$version.tgz" --dereference -C "$root/charts" redoubt
echo "building the kubectl plugin for ${*:-$platform}" >&2
WORK=${programs%/*}/build/plugin PLATFORMS=${*:-$platform} "$root/kubectl/pack.sh" "$files" "${url}kubectl-redoubt.tar.gz"

(cd "$files" && sha256sum -- * >"$work/SHA256SUMS")
mv -f "$files"/* "$work/SHA256SUMS" "$out/"
