#!/usr/bin/env bash
# compare-commits.sh [COPIES [SECONDS [CLIENTS...]]]: the steady rows of ./redoubt bench commit, measured with initdb, pg_basebackup and
# pgbench alone (docs/reference/benchmarks.md). It prints three turns of each side for each client count, and their medians.
#   SCALE       pgbench's (20)
#   STOCK_CONF  further lines for stock's postgresql.conf
set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd)
copies=${1:-6} seconds=${2:-5} clients=("${@:3}")
[ $# -gt 2 ] || clients=(16 64)
case $copies:$seconds in
  6:[1-9]*) quorum='ANY 3 (*)' ;;
  3:[1-9]*) quorum='ANY 1 (*)' ;;
  *) echo "Usage: compare-commits.sh [6|3 [SECONDS [CLIENTS...]]]" >&2; exit 2 ;;
esac

# ./redoubt up would run the development build.
export REDOUBT_ROOT=$root REDOUBT_HOME=${REDOUBT_HOME:-$root/.redoubt}
[ -n "${REDOUBT_PUBLISHED:-}" ] || "$root/redoubt" bindir >/dev/null
REDOUBT_PUBLISHED=${REDOUBT_PUBLISHED:-$("$root/services/build.sh" release "$REDOUBT_HOME")}
export REDOUBT_PUBLISHED
redoubt() { dotnet "$REDOUBT_PUBLISHED/Redoubt.Cli/Redoubt.Cli.dll" "$@"; }
PATH=$(redoubt bindir):$PATH

# PostgreSQL refuses to run as root.
work=$(mktemp -d "$REDOUBT_HOME/compare-XXXXXX") as=()
if [ "$(id -u)" = 0 ]; then
  chown nobody "$work"
  as=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups env "HOME=$work")
fi
cd "$work"
finish() {
  for server in s?; do "${as[@]}" pg_ctl -s -D "$server" -m immediate stop 2>/dev/null || true; done
  redoubt down --name "compare-$$" --destroy >/dev/null || true
  rm -rf "$work"
}
trap finish EXIT

port=$((12000 + $$ % 290 * 10))
export PGHOST=127.0.0.1 PGUSER=postgres PGDATABASE=postgres PGSSLMODE=disable REDOUBT_AUTH=trust
"${as[@]}" openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=stock -keyout tls.key -out tls.crt 2>/dev/null
"${as[@]}" initdb -D s0 -U postgres -A trust -E UTF8 --locale=C >/dev/null
cat >>s0/postgresql.conf <<CONF
shared_buffers = 512MB
max_connections = 200
max_wal_size = 16GB
checkpoint_timeout = 1h
synchronous_standby_names = '$quorum'
unix_socket_directories = ''
ssl = on
ssl_cert_file = '$work/tls.crt'
ssl_key_file = '$work/tls.key'
${STOCK_CONF:-}
CONF
"${as[@]}" pg_ctl -s -D s0 -l s0.log -o "-p $port" start
for ((i = 1; i < copies; i++)); do
  "${as[@]}" pg_basebackup -d "port=$port sslmode=require" -D "s$i" -R -c fast
  "${as[@]}" pg_ctl -s -D "s$i" -l "s$i.log" -o "-p $((port + i))" start
done

redoubt up --name "compare-$$" --copies "$copies" --port $((port + 9)) --detach -f - >/dev/null <<MANIFEST
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata: {name: compare-$$}
spec:
  postgres:
    parameters: {shared_buffers: 512MB, max_connections: "200", max_wal_size: 16GB, checkpoint_timeout: 1h}
MANIFEST

# The load comes after the last checkpoint, so stock writes no full-page images.
declare -A ports=([stock]=$port [Redoubt]=$((port + 9))) tps
# The first two seconds warm the new backends up, and do not count.
run() {
  sync
  pgbench -p "${ports[$1]}" -n -M prepared -c "$2" -j 2 -T $((seconds + 2)) -P 1 2>&1 |
    awk '$1 == "progress:" && $2 > 2.5 { sum += $4; n++ } END { printf "%d\n", sum / n }'
}
median() { xargs -n 1 <<<"$1" | sort -n | sed -n 2p; }
for side in stock Redoubt; do
  pgbench -p "${ports[$side]}" -i -q -s "${SCALE:-20}" -F 90 2>load.log || { cat load.log >&2; exit 1; }
  run "$side" 16 >/dev/null
done
for count in "${clients[@]}"; do
  tps=()
  for side in Redoubt stock stock Redoubt Redoubt stock; do tps[$side]+=" $(run "$side" "$count")"; done
  ours=$(median "${tps[Redoubt]}") theirs=$(median "${tps[stock]}")
  echo "$count clients: Redoubt $ours tps (${tps[Redoubt]# }), stock $theirs tps (${tps[stock]# }), $((100 * ours / theirs))%"
done
