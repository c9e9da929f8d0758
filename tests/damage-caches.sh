#!/usr/bin/env bash
# tests/damage-caches.sh FOLDER: until it is killed, changes random bytes in the caches of the computes that run below FOLDER.
# It spares unlogged relations, which only the cache has, and sequences, which may skip values after damage.
set -uo pipefail
folder=$(readlink -e "${1:?usage: tests/damage-caches.sh FOLDER}") || { echo "$1 is not there" >&2; exit 2; }

# Only a postmaster's environment is not overwritten by its title.
caches() {
  local pid data
  for pid in $(pgrep -x postgres); do
    data=$(readlink "/proc/$pid/cwd") && [[ $data == "$folder"/* ]] && grep -qsz '^REDOUBT_SHIM_SOCKET=' "/proc/$pid/environ" && echo "$data"
  done | sort -u
}

is_sequence() { [ "$(od -An -tx4 -j8184 -N4 "$1" 2>/dev/null)" = ' 00001717' ]; }

while sleep 0.5; do
  caches | while read -r data; do
    # Files that were written lately are the likeliest to be read again.
    find "$data"/{base,global,pg_xact,pg_multixact} -type f -size +0 -mmin -0.2 -name '[0-9]*' -printf '%s %p\n' 2>/dev/null | shuf -n 20 |
      while read -r size file; do
        if [ -e "${file%_*}_init" ] || [ -e "${file}_init" ] || { [ "$size" = 8192 ] && is_sequence "$file"; }; then continue; fi
        printf x | dd of="$file" bs=1 seek=$((SRANDOM % size)) conv=notrunc,nocreat status=none 2>/dev/null
      done
  done
done
