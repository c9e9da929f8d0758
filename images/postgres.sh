#!/usr/bin/env bash
# postgres.sh BIN ROOT: copies the PostgreSQL whose programs are in BIN (./redoubt bindir) into the root file system ROOT, to the path
# that it has in the official image. It is for images that are made without a registry: rootfs.sh and tests/images/bases.sh.
# It takes the server, the usual clients, pg_upgrade, the modules and the libraries that came with them, but no system library and no JIT.
set -euo pipefail
[ $# = 2 ] || { echo "Usage: postgres.sh BIN ROOT" >&2; exit 2; }
bin=$(realpath "$1") root=$(realpath -m "$2")
prefix=$(dirname "$bin")
major=$("$bin/postgres" --version | sed -E 's/^[^0-9]*([0-9]+).*/\1/')
place=/usr/lib/postgresql/$major

# PostgreSQL finds its share and library folders relative to its programs, so their layout stays as it is.
if [ -e "$prefix/share/postgresql/postgres.bki" ]; then
  share=share/postgresql modules=lib/postgresql
elif [ -e "$prefix/share/postgres.bki" ]; then
  share=share modules=lib
elif [ "$prefix" = "$place" ]; then
  share=../../../share/postgresql/$major modules=lib
else
  echo "The layout of the PostgreSQL in $bin is not known; set REDOUBT_PG_BIN_$major to another one." >&2
  exit 1
fi

out=$root$place
mkdir -p "$out"/{bin,"$modules"}
mkdir -p "$out/$share"
for program in postgres initdb pg_ctl pg_controldata pg_isready psql pg_dump pg_restore pgbench \
  pg_upgrade pg_dumpall pg_resetwal vacuumdb; do
  [ ! -e "$bin/$program" ] || cp -L "$bin/$program" "$out/bin/"
done
for entry in "$prefix/$share"/{*.bki,*.sql,*.txt,*.sample,extension,timezone,timezonesets,tsearch_data}; do
  [ ! -e "$entry" ] || cp -RL "$entry" "$out/$share/"
done
mapfile -t loadable < <(grep -lF Pg_magic_func "$prefix/$modules"/*.so | grep -vE '/[^/]*(llvmjit|plperl|plpython|pltcl)[^/]*$')
cp -L "${loadable[@]}" "$out/$modules/"

programs=("$out"/bin/*)
ldd "${programs[@]/#"$out"/$prefix}" "${loadable[@]}" | sed -n 's/^[^/]*=> \(\/.*\) (0x.*/\1/p' | sort -u | while read -r library; do
  case $library in "$prefix"/*) [ -e "$out/lib/${library##*/}" ] || cp -L "$library" "$out/lib/" ;; esac
done

# conda-forge's has 20 MB of debugging information.
[ ! -e "$out/lib/libstdc++.so.6" ] || ! command -v strip >/dev/null || strip --strip-debug "$out/lib/libstdc++.so.6"

if [ -d "$prefix/conda-meta" ]; then
  # conda writes the environment's path into the programs, into strings that are padded with zeros. This moves it as conda would.
  cp -RL "$prefix/share/zoneinfo" "$out/share/"
  FROM=$(dirname "$("$bin/pg_config" --bindir)") TO=$place perl -0777 -pi -e '
    s{(\Q$ENV{FROM}\E[^\0]*\0+)}{my $old = $1; pack("Z" . length($old), $old =~ s/\Q$ENV{FROM}\E/$ENV{TO}/gr)}ge' "$out"/bin/*
elif [ ! -d "$out/$share/timezone" ]; then
  mkdir -p "$root/usr/share"
  cp -a /usr/share/zoneinfo "$root/usr/share/"
fi
chmod -R a+rX "$root/usr"
