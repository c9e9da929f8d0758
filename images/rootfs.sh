#!/usr/bin/env bash
# rootfs.sh OUT [MAJOR...]: lays out the images as folders without a container engine: OUT/redoubt and OUT/redoubt-compute-pgMAJOR, each with
# rootfs/ and config.json (Entrypoint, Env, User); and OUT/postgres-MAJOR, a PostgreSQL with nothing of ours, as users bring it (spec.postgres.image). The same steps as the Dockerfiles, but for the base: instead of Debian's packages, the
# shared libraries that the binaries need and a shell are taken from this machine. Does nothing while OUT is newer than all sources.
# PostgreSQL is the one that ./redoubt runs, in place of the official image's. The release build of services/build.sh is taken from REDOUBT_HOME
# (default .redoubt). REDOUBT_IMAGE_BUILD=development: the development build instead, which is quick to make and brings .NET into every image.
# REDOUBT_PG_BIN_17, _18: bin folder of another PostgreSQL.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
top=$(dirname "$here")
home=$(realpath -m "${REDOUBT_HOME:-$top/.redoubt}")
out=$(realpath -m "$1"); shift
majors=("${@:-17}")
kind=${REDOUBT_IMAGE_BUILD:-release}
dotnet_root=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}
work=$out/.work
mkdir -p "$out"
exec 9>"$out/.lock"
flock 9

newer() { # newer STAMP FOLDER...: whether a source there is
  local stamp=$1; shift
  [ -n "$(find "$@" "$top"/Directory.*.props "$top/global.json" \( -name bin -o -name obj \) -prune -o -type f -newer "$stamp" -print -quit)" ]
}

is_current() {
  local image
  for image in redoubt "${majors[@]/#/redoubt-compute-pg}" "${majors[@]/#/postgres-}"; do
    [ "$(cat "$out/$image/stamp" 2>/dev/null)" = "$kind" ] && ! newer "$out/$image/stamp" "$top/services" "$top/operator" "$top/crds" "$here" || return 1
  done
}
if is_current; then
  echo "the images in $out are newer than all sources"
  exit 0
fi
rm -rf "$work"
mkdir -p "$work"
touch "$work/stamp"

base() { # base ROOT: what debian:bookworm-slim and useradd give
  local root=$1
  mkdir -p "$root"/{etc,tmp,run,proc,dev,sys,bin,usr/bin,usr/share,var/lib/redoubt,lib64}
  ln -sfn ../run "$root/var/run"
  printf 'root:x:0:0:root:/:/bin/sh\nredoubt:x:10001:10001::/var/lib/redoubt:/usr/sbin/nologin\n' >"$root/etc/passwd"
  printf 'root:x:0:\nredoubt:x:10001:\n' >"$root/etc/group"
  printf 'passwd: files\ngroup: files\nhosts: files dns\n' >"$root/etc/nsswitch.conf"
  cp -L /bin/sh "$root/bin/sh"
  local name
  for name in cat rm cp mkdir ls env locale setpriv setsid chown chmod id sleep; do [ ! -x "/usr/bin/$name" ] || cp -L "/usr/bin/$name" "$root/usr/bin/$name"; done
}

runtime() { # runtime ROOT: the shared .NET runtime, as in the aspnet image
  local root=$1/usr/share/dotnet version
  version=$(ls "$dotnet_root/shared/Microsoft.AspNetCore.App" | grep '^11\.' | sort -V | tail -1)
  mkdir -p "$root/host/fxr" "$root/shared/Microsoft.NETCore.App" "$root/shared/Microsoft.AspNetCore.App"
  cp -a "$dotnet_root/host/fxr/$version" "$root/host/fxr/"
  cp -a "$dotnet_root/shared/Microsoft.NETCore.App/$version" "$root/shared/Microsoft.NETCore.App/"
  cp -a "$dotnet_root/shared/Microsoft.AspNetCore.App/$version" "$root/shared/Microsoft.AspNetCore.App/"
}

libraries() { # libraries ROOT: what its binaries are linked with and does not hold yet, and what .NET opens by name
  local root=$1 library
  {
    find "$root" -type f \( -perm -u+x -o -name '*.so*' \) -print0 | xargs -0 -n 50 ldd 2>/dev/null || true
    printf '=> %s\n' $(ldconfig -p | awk '/lib(ssl|crypto)\.so\.3 |libnss_files\.so\.2 |libstdc\+\+\.so\.6 |libgcc_s\.so\.1 / && /x86-64|AArch64/ {print $NF}')
  } | sed -n 's/.*=> \(\/[^ ]*\).*/\1/p; s/^[[:space:]]*\(\/lib64\/ld-[^ ]*\).*/\1/p; s/^[[:space:]]*\(\/lib\/ld-[^ ]*\).*/\1/p' | sort -u |
    while read -r library; do
      case $library in "$root"*) continue ;; esac
      mkdir -p "$root$(dirname "$library")"
      cp -L "$library" "$root$library"
    done
}

config() { # config FOLDER ENTRYPOINT START_OF_PATH, words as in JSON
  printf '{"Entrypoint":[%s],"Env":["PATH=%s/usr/bin:/bin","DOTNET_TieredPGO=0","DOTNET_EnableDiagnostics=0","DOTNET_TC_CallCountingDelayMs=7D0","DOTNET_GCgen0MaxBudget=1000000","MALLOC_ARENA_MAX=2","LANG=C.UTF-8"],"User":"10001"}\n' "$2" "$3" >"$1/config.json"
}

image() { # image NAME ENTRYPOINT [START_OF_PATH]: swaps the finished folder in
  libraries "$work/$1/rootfs"
  config "$work/$1" "$2" "${3:-}"
  chmod -R a+rX "$work/$1"
  echo "$kind" >"$work/$1/stamp"
  touch -r "$work/stamp" "$work/$1/stamp"
  rm -rf "${out:?}/$1"
  mv "$work/$1" "$out/$1"
  echo "$1: $(du -sm "$out/$1/rootfs" | cut -f1) MB"
}

programs=$("$top/services/build.sh" "$kind" "$home")
root=$work/redoubt/rootfs
base "$root"
runtime "$root"
cp -a /usr/share/zoneinfo "$root/usr/share/" # for the time zones of maintenance windows
cp -a "$programs/Redoubt.Gateway" "$root/redoubt"
cp -a "$programs/Redoubt.Storage/." "$root/redoubt/"
cp -a "$programs/Redoubt.Stream" "$root/redoubt/stream"
WORK=${WORK:-$home/build} flock -o "$home/build.lock" "$here/publish.sh" "$root/redoubt" operator
image redoubt '"/redoubt/Redoubt.Storage"'

cp -a "$programs/Redoubt.Compute" "$work/redoubt-agent"
"$here/glibc.sh" "$work/redoubt-agent/glibc"
"$here/pgshim.sh" "$work/redoubt-agent/pgshim.so"
cp "$here/agent.sh" "$here/history.sh" "$work/redoubt-agent/"
for major in "${majors[@]}"; do
  root=$work/redoubt-compute-pg$major/rootfs
  base "$root"
  [ "$kind" = release ] || runtime "$root"
  cp -a "$work/redoubt-agent" "$root/redoubt"
  bin=$(REDOUBT_ROOT=$top REDOUBT_HOME=$home dotnet "$programs/Redoubt.Cli/Redoubt.Cli.dll" bindir --postgres "$major")
  "$here/postgres.sh" "$bin" "$root" # with the pgvector that bindir has added
  mkdir -p "$root/usr/lib/locale"
  [ ! -d /usr/lib/locale/C.utf8 ] || cp -a /usr/lib/locale/C.utf8 "$root/usr/lib/locale/"
  image "redoubt-compute-pg$major" '"/redoubt/Redoubt.Compute"' "/usr/lib/postgresql/$major/bin:"

  # The same files, by hard links.
  rm -rf "${out:?}/postgres-$major" "$work/postgres"
  cp -al "$out/redoubt-compute-pg$major" "$work/postgres"
  rm -rf "$work/postgres/rootfs/redoubt" "$work"/postgres/{config.json,rootfs/etc/passwd,rootfs/etc/group}
  printf 'root:x:0:0:root:/:/bin/sh\npostgres:x:999:999::/var/lib/postgresql:/bin/sh\n' >"$work/postgres/rootfs/etc/passwd"
  printf 'root:x:0:\npostgres:x:999:\n' >"$work/postgres/rootfs/etc/group"
  printf '{"Entrypoint":["postgres"],"Env":["PATH=/usr/bin:/bin:/usr/lib/postgresql/%s/bin","PGDATA=/var/lib/postgresql/data"],"User":"0"}\n' "$major" >"$work/postgres/config.json"
  mv "$work/postgres" "$out/postgres-$major"
done
rm -rf "$work"
