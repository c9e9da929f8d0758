#!/usr/bin/env bash
# tests/regress.sh SOURCE [17|18]: runs PostgreSQL's own regression files (SOURCE/src/test/regress) on Redoubt and, beside it, on a stock server of the same
# binaries, and compares what psql prints. Between files the compute is wiped now and then: WIPES=6 after one of six, WIPES=0 never. CACHE=64m: its disk is a tmpfs of that size, for root only.
# The isolation files follow where SOURCE/src/test/isolation/isolationtester has been made (./configure && make -C src/test/isolation).
# GATEWAY=1: through --pool and --reads auto, while other clients take every backend between transactions. KEEP=FOLDER keeps the outputs.
# PAGES=dropped: the compute drops every page that it may. PAGES=damaged: bytes of its logged relations and SLRUs change at random. Both have few shared buffers.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source=${1:?usage: tests/regress.sh SOURCE [17|18]} major=${2:-17} wipes=${WIPES:-6}
[ -z "${GATEWAY:-}${PAGES:-}" ] || wipes=0
[ "${PAGES:-}" != dropped ] || export REDOUBT_TEST_DROP_PAGES=1
regress=$(readlink -f "$source")/src/test/regress isolation=$(readlink -f "$source")/src/test/isolation
[ -f "$regress/parallel_schedule" ] || { echo "$regress/parallel_schedule is not there: SOURCE is an unpacked PostgreSQL source" >&2; exit 2; }
cd "$root"
scratch=$(mktemp -d) name=regress-$major
cleanup() {
  [ -z "${damaging:-}" ] || kill "$damaging" 2>/dev/null || true
  [ -z "${stock_pid:-}" ] || { kill -INT "$stock_pid" && wait "$stock_pid"; } 2>/dev/null || true
  [ -z "${KEEP:-}" ] || cp -r "$scratch/stock" "$scratch/redoubt" "$KEEP" || true
  ./redoubt down --name "$name" --destroy >/dev/null 2>&1 || true
  ! mountpoint -q "$scratch/disk" || umount -l "$scratch/disk"
  rm -rf "$scratch"
}
trap cleanup EXIT
chmod 755 "$scratch"

if [ -n "${CACHE:-}" ]; then
  home=${REDOUBT_HOME:-$root/.redoubt}
  mkdir -p "$scratch/disk" "$home/$name"
  mount -t tmpfs -o "size=$CACHE,huge=never" redoubt-regress "$scratch/disk"
  ln -s "$scratch/disk" "$home/$name/compute"
fi
echo "{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, metadata: {name: $name}, spec: {postgres: {parameters: {shared_buffers: 4MB}}}}" >"$scratch/small.yaml"
./redoubt up --name "$name" ${PAGES:+-f "$scratch/small.yaml"} --postgres "$major" --port 5470 --copies "${COPIES:-6}" --auth trust --detach ${GATEWAY:+--pool 1 --replicas 1 --reads auto} >"$scratch/up"
redoubt=$(grep -o 'postgresql://[^ /]*' "$scratch/up" | head -1)
bin=$(./redoubt bindir --postgres "$major")
PATH=$bin:$PATH
port=$((5471 + RANDOM % 1000)) stock=postgresql://postgres@127.0.0.1:$port
as=()
if [ "$(id -u)" = 0 ]; then
  user=$(getent passwd postgres >/dev/null && echo postgres || echo nobody)
  as=(setpriv "--reuid=$user" "--regid=$(id -g "$user")" --clear-groups)
fi
mkdir "$scratch/server" && chmod 777 "$scratch/server"
"${as[@]}" "$bin/initdb" -D "$scratch/server/data" -U postgres -A trust --encoding=UTF8 --locale=C.UTF-8 --no-sync >/dev/null
"${as[@]}" "$bin/postgres" -D "$scratch/server/data" -p "$port" -c unix_socket_directories="$scratch/server" -c fsync=off >"$scratch/stock.log" 2>&1 &
stock_pid=$!

await() {
  for _ in {1..600}; do ! psql -XqAt "$1" -c 'SELECT 1' >/dev/null 2>&1 || return 0; sleep 0.1; done
  echo "nobody answers at $1; $(tail -1 "$scratch/stock.log")" >&2
  return 1
}

# compete DATABASE BACKENDS MS: one more client than the pool has backends holds one each for so long, without a snapshot.
compete() {
  [ -z "${competitors:-}" ] || kill "$competitors" || echo "the competing clients have ended early" >&2
  [ -n "${GATEWAY:-}" ] && [ "$side" = redoubt ] && [ $# != 0 ] || return 0
  ./redoubt up --name "$name" --pool "$2" >/dev/null
  printf 'BEGIN;\n\\sleep %s ms\nCOMMIT;\n' "$3" >"$scratch/compete.sql"
  PGOPTIONS='-c search_path=nowhere' pgbench -n -c $(($2 + 1)) -T 86400 -f "$scratch/compete.sql" "$server/$1" >/dev/null &
  competitors=$!
}

run() {
  local side=$1 server=$2 file setting
  mkdir -p "$scratch/$side/results" && chmod -R 777 "$scratch/$side"
  await "$server/postgres"
  psql -Xq "$server/postgres" -c 'CREATE DATABASE regression TEMPLATE template0'
  for setting in "lc_messages TO 'C'" "lc_monetary TO 'C'" "lc_numeric TO 'C'" "lc_time TO 'C'" "bytea_output TO 'hex'" "timezone_abbreviations TO 'Default'" \
    "compute_query_id TO regress"; do
    psql -Xq "$server/postgres" -c "ALTER DATABASE regression SET $setting"
  done
  compete regression 1 1
  for file in $(sed -n 's/^test: *//p' "$regress/parallel_schedule"); do
    PGTZ=America/Los_Angeles PGDATESTYLE='Postgres, MDY' PGOPTIONS='-c intervalstyle=postgres_verbose' LANG=C PG_ABS_SRCDIR=$regress PG_ABS_BUILDDIR=$scratch/$side \
      PG_LIBDIR=/nowhere PG_DLSUFFIX=.so timeout 300 psql -Xaq "$server/regression" <"$regress/sql/$file.sql" 2>&1 | sed "s|$scratch/$side|BUILDDIR|g" >"$scratch/$side/$file.out" || true
    await "$server/regression"
    if [ "$side" = redoubt ] && [ "$wipes" != 0 ] && [ $((RANDOM % wipes)) = 0 ]; then
      ./redoubt drill wipe compute --name "$name" >/dev/null
      echo wiped >>"$scratch/wipes"
      await "$server/regression"
    fi
  done
  [ -x "$isolation/isolationtester" ] || { compete && return; }
  psql -Xq "$server/postgres" -c 'CREATE DATABASE isolation TEMPLATE template0' -c 'ALTER DATABASE isolation SET compute_query_id TO regress'
  compete isolation 10 10
  for file in $(sed -n 's/^test: *//p' "$isolation/isolation_schedule"); do
    timeout 300 "$isolation/isolationtester" "$server/isolation" <"$isolation/specs/$file.spec" >"$scratch/$side/isolation-$file.out" 2>&1 || true
    await "$server/isolation"
  done
  compete
}

[ "${PAGES:-}" != damaged ] || { tests/damage-caches.sh "$(psql -XqAt "$redoubt/postgres" -c 'SHOW data_directory')/.." & damaging=$!; }
run redoubt "$redoubt" &
ours=$!
run stock "$stock"
wait "$ours"
[ -z "${damaging:-}" ] || kill "$damaging"
files=0 different=0
for out in "$scratch"/stock/*.out; do
  files=$((files + 1))
  if ! diff -u "$out" "$scratch/redoubt/$(basename "$out")" --label stock --label redoubt >"$scratch/diff"; then
    different=$((different + 1))
    echo "== $(basename "$out" .out): $(grep -c '^[+-][^+-]' "$scratch/diff") lines"
    sed -n '3,12p' "$scratch/diff"
  fi
done
echo "$files files, $different differ; the compute was wiped $(cat "$scratch/wipes" 2>/dev/null | wc -l) times"
[ -z "${PAGES:-}" ] || curl -s "$(./redoubt status --name "$name" -o json | jq -r '.processes[] | select(.name == "compute").metrics')" |
  grep -E '^redoubt_cache_(dropped|damaged|failed_reads)'
[ -z "${GATEWAY:-}" ] || ./redoubt status --name "$name" | grep 'replicas have answered'
./redoubt verify cluster --name "$name" | tail -20
