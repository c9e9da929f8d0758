#!/usr/bin/env bash
# bases.sh POSTGRES_18_BIN: in sandbox.sh, makes stand-ins for the Dockerfiles' base images and pushes them to its registry.
#   debian:bookworm-slim   Debian 12's packages
#   postgres:17-bookworm   Debian 13 with its PostgreSQL 17, which is packaged as the official image's is; without JIT
#   postgres:18-bookworm   Debian 12 with the PostgreSQL in that folder; x86-64 only
#   dotnet/sdk             this machine's; x86-64 only, so a compiler cannot run under emulation unnoticed
#   dotnet/aspnet          NuGet's runtime packs
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
postgres_18=${1:?Usage: bases.sh POSTGRES_18_BIN}
dotnet_root=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}
work=${SANDBOX:?Run this in sandbox.sh.}/bases
mkdir -p "$work"

bootstrap() { mmdebstrap --quiet --mode=root --skip=chroot/mount/sys --aptopt='Acquire::Languages "none"' "$@"; }

# unpack ARCHITECTURE ROOT SUITE PACKAGE: a Debian whose packages are only declared installed. Their scripts take minutes under emulation.
unpack() {
  local package
  rm -rf "$work/packages"
  bootstrap --variant=extract --architectures="$1" --include='?essential' --include="apt,mawk,passwd,ca-certificates,$4" \
    --extract-hook="cp -Rl \"\$1/var/cache/apt/archives\" '$work/packages'" "$3" "$2"
  for package in "$work/packages"/*.deb; do
    dpkg-deb --field "$package"
    printf 'Status: install ok installed\n\n'
  done >"$2/var/lib/dpkg/status"
  cp "$2/usr/share/base-passwd/passwd.master" "$2/etc/passwd"
  cp "$2/usr/share/base-passwd/group.master" "$2/etc/group"
  ln -s mawk "$2/usr/bin/awk"
  rm -rf "$2"/usr/share/{doc,i18n,locale,man,perl} "$2"/usr/lib/*/{libLLVM*,libz3*,perl} "$2"/usr/lib/postgresql/17/lib/{llvmjit*,bitcode}
}

# Each of the next functions takes ARCHITECTURE and ROOT, and fills that folder.
debian() {
  if [ "$1" = arm64 ]; then
    unpack "$1" "$2" bookworm usr-is-merged
    return
  fi
  bootstrap --variant=apt --include=passwd --dpkgopt=force-unsafe-io --dpkgopt='path-exclude=/usr/share/'{doc,man,locale}'/*' bookworm "$2"
  # The CAs that this machine's administrator has added, for a proxy before NuGet. Debian's ca-certificates takes them up.
  mkdir -p "$2/usr/local/share"
  [ ! -d /usr/local/share/ca-certificates ] || cp -RL /usr/local/share/ca-certificates "$2/usr/local/share/"
}

postgres_17() { unpack "$1" "$2" trixie postgresql-17; }

postgres_18() { "$top/images/postgres.sh" "$postgres_18" "$2"; }

sdk() {
  mkdir -p "$2/usr/share"
  cp -a "$dotnet_root/." "$2/usr/share/dotnet"
}

aspnet() {
  local rid=linux-${1/amd64/x64} out=$2/usr/share/dotnet version framework pack
  echo '<Project Sdk="Microsoft.NET.Sdk.Web" />' >"$work/packs.csproj"
  dotnet restore "$work/packs.csproj" -v q -r "$rid" --packages "$SANDBOX/nuget/packages" --disable-build-servers \
    -p:TargetFramework=net11.0 -p:SelfContained=true -p:NuGetAudit=false
  for framework in Microsoft.AspNetCore.App Microsoft.NETCore.App; do
    pack=$(printf '%s\n' "$SANDBOX/nuget/packages/${framework,,}.runtime.$rid"/* | sort -V | tail -n 1) version=${pack##*/}
    mkdir -p "$out/shared/$framework/$version" "$out/host/fxr/$version"
    find "$pack/runtimes" -type f ! -name '*.xml' -exec cp -t "$out/shared/$framework/$version" {} +
  done
  mv "$out/shared/$framework/$version/libhostfxr.so" "$out/host/fxr/$version/"
}

stand_in() { # stand_in NAME FUNCTION ARCHITECTURES [BUILDAH_CONFIG_OPTION...]
  [ ! -e "$work/$2.pushed" ] || return 0
  local architecture container list=localhost/$2-$RANDOM
  for architecture in $3; do
    echo "making $1 for $architecture"
    rm -rf --one-file-system "$work/root"
    "$2" "$architecture" "$work/root"
    container=$(buildah from --quiet --arch "$architecture" "${base:-scratch}")
    buildah add --quiet "$container" "$work/root" /
    buildah config --arch "$architecture" --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "${@:4}" "$container"
    buildah commit --quiet --rm --manifest "$list" "$container" "$list-$architecture" >/dev/null
  done
  buildah manifest push --quiet --all --tls-verify=false "$list" "docker://$REGISTRY/$1"
  touch "$work/$2.pushed"
}

# The official image's settings, which the compute image must not inherit.
official=(--env PGDATA=/var/lib/postgresql/data --env LANG=en_US.utf8 --volume /var/lib/postgresql/data --stop-signal SIGINT --cmd postgres)
stand_in mcr.microsoft.com/dotnet/sdk:11.0 sdk amd64
stand_in docker.io/library/debian:bookworm-slim debian "amd64 arm64"
stand_in mcr.microsoft.com/dotnet/aspnet:11.0 aspnet "amd64 arm64"
stand_in docker.io/library/postgres:17-bookworm postgres_17 "amd64 arm64" "${official[@]}"
base=docker.io/library/debian:bookworm-slim stand_in docker.io/library/postgres:18-bookworm postgres_18 amd64 "${official[@]}"
