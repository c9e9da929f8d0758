#!/usr/bin/env bash
# cold-read.sh STORAGE COMPUTE: in sandbox.sh, runs three storage copies and a compute of PostgreSQL 17 from these buildah containers.
# It commits, kills all processes, and reads the data through a compute with an empty disk. It prints one line before and one after.
set -euo pipefail
[ $# = 2 ] || { echo "Usage: cold-read.sh STORAGE COMPUTE" >&2; exit 2; }
[ $$ = 1 ] || exec unshare --net --pid --kill-child --mount-proc "$0" "$@"
storage=$1 compute=$2 volume=$(</proc/sys/kernel/random/uuid) running=()
ip link set lo up
cd "$(mktemp -d "${SANDBOX:?Run this in sandbox.sh.}/cluster.XXXXXX")"
trap '[ $? = 0 ] || tail -n 30 ./*.log >&2' EXIT

certify() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc "$@" 2>>openssl.log; }
certify -subj /CN=ca -keyout ca.key -out ca.crt
certify -subj /CN=volume -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \
  -addext "subjectAltName=URI:urn:redoubt:volume:$volume" -addext extendedKeyUsage=serverAuth,clientAuth
chown -R 10001:10001 .

# start CONTAINER PROGRAM NAME SETTING...: in a PID namespace, so that one signal kills all of its processes.
start() {
  local settings=("NAME=$3" "DATA_DIR=/data/$3" "VOLUME=$volume" COPIES=3 WRITE_QUORUM=2 READ_QUORUM=2 GROUPS=1 PG_VERSION=17 TLS_DIR=/data
    "SEGMENTS=storage-0=https://127.0.0.1:7000,storage-1=https://127.0.0.1:7001,storage-2=https://127.0.0.1:7002" "${@:4}")
  # Runs that start together in one container race for its mount points.
  local own
  own=$(buildah from --quiet --pull-never "$(buildah inspect --format '{{.FromImageID}}' "$1")")
  unshare --pid --kill-child --mount-proc \
    buildah run -v "$PWD:/data" "$own" env "${settings[@]/#/REDOUBT_}" "/redoubt/$2" >>"$3.log" 2>&1 </dev/null &
  running+=($!)
}

sql() { buildah run "$compute" psql -h 127.0.0.1 -U postgres -XAtq -v ON_ERROR_STOP=1 "$@" </dev/null; }

start_cluster() { # start_cluster COMPUTE_NAME [SETTING]
  local index issuer=(ISSUER_FILE=/data/issuer) deadline=$((SECONDS + 600))
  for index in 0 1 2; do
    start "$storage" Redoubt.Storage "storage-$index" "INDEX=$index" "ZONE=zone-$index" \
      "LISTEN=127.0.0.1:700$index" "HTTP_LISTEN=127.0.0.1:800$index" "${issuer[@]}"
    issuer=()
  done
  start "$compute" Redoubt.Compute "$@" HTTP_LISTEN=127.0.0.1:8080 PG_BIN=/usr/lib/postgresql/17/bin SHIM=/redoubt/pgshim.so LEASE_MS=60000
  until curl --fail --silent --max-time 10 --noproxy '*' --output /dev/null http://127.0.0.1:8080/readyz; do
    for index in "${running[@]}"; do kill -0 "$index"; done
    [ "$SECONDS" -lt "$deadline" ] || { echo "The compute did not become ready." >&2; exit 1; }
    sleep 1
  done
}

summary="select substring(version() from ' on (\w+)'), count(*), md5(string_agg(t::text, '' order by id)) from t"
start_cluster first
sql -c "create extension amcheck" \
  -c "create table t (id int primary key, body text)" \
  -c "insert into t select i, repeat(md5(i::text), 4) from generate_series(1, 20000) i" \
  -c "update t set body = 'größer' where id % 7 = 0" \
  -c "delete from t where id % 10 = 0" \
  -c "$summary"

kill -KILL "${running[@]}"
wait 2>/dev/null
running=()
while ss --no-header --listening --tcp | grep -q .; do sleep 0.1; done

start_cluster second VOLUME_EXISTS=1
sql -c "$summary" -c "select * from verify_heapam('t')" -c "do 'begin perform bt_index_parent_check(''t_pkey'', true); end'"
