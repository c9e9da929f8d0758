#!/usr/bin/env bash
# tests/damage-caches.sh FOLDER: until it is killed, changes random bytes in the caches of the computes that run below FOLDER.
# It spares unlogged relations, which only the cache has, and sequences, which may skip values after damage.
set -uo pipefail
folder=$(readlink -e "${1:?usage: tests/damage-caches.sh FOLDER}") || { echo "$1 is not there" >&2; exit 2; }

# Only a postmaster's environment is not overwritten by its title.
caches() {
  local pid data list
  for pid in $(pgrep -x postgres); do
    data=$(readlink "/proc/$pid/cwd") && [[ $data == "$folder"/* ]] &&
      list=$(grep -sz '^REDOUBT_SHIM_DEFERRED=' "/proc/$pid/environ" | tr -d '\0') && echo "${list#*=} $data"
  done | sort -u
}

# An init fork may be only in the list of deferred files, whose entries are tablespace, database, relation, fork and length.
is_unlogged() {
  local name=${1##*/} database=${1%/*}
  name=${name%%[_.]*}
  [ -e "$database/${name}_init" ] || od -An -v -tu4 -w20 -j32 "$2" 2>/dev/null | grep -E "^ +[0-9]+ +${database##*/} +$name +3 " >/dev/null
}

is_sequence() { [ "$(od -An -tx4 -j8184 -N4 "$1" 2>/dev/null)" = ' 00001717' ]; }

while sleep 0.5; do
  caches | while read -r list data; do
    # Files that were written lately are the likeliest to be read again.
    find "$data"/{base,global,pg_xact,pg_multixact} -type f -size +0 -mmin -0.2 -name '[0-9]*' -printf '%s %p\n' 2>/dev/null | shuf -n 20 |
      while read -r size file; do
        if is_unlogged "$file" "$list" || { [ "$size" = 8192 ] && is_sequence "$file"; }; then continue; fi
        printf x | dd of="$file" bs=1 seek=$((SRANDOM % size)) conv=notrunc,nocreat status=none 2>/dev/null
      done
  done
done
