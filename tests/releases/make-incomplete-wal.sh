#!/usr/bin/env bash
# Lets release 0.4.0 store what stock PostgreSQL's WAL lacks, and packs the cluster into incomplete-wal.tar.zst beside this script,
# for PageRepairTests. The databases "copy" and "closed" come from a template with a BRIN index and a used sequence. Each has the ids 1 to
# 1,010, of which storage's sequence knows 1,000. Run it as root, as make-fixture.sh. It needs psql, jq and zstd.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")") work=/tmp/fixture
if [ "$(hostname)" != fixture ]; then
  exec unshare --uts bash -c 'hostname fixture && exec "$@"' bash "$0"
fi

mkdir $work $work/down
cp -rL "$("$here/build.sh" 18ab5f0c)" $work/release
redoubt() { timeout 120 $work/release/redoubt "$@" --name fixture --dir $work/down/cluster; }
trap 'redoubt down; rm -rf $work' EXIT
export AWS_EC2_METADATA_DISABLED=true LC_ALL=C TZ=UTC REDOUBT_LOG_FILE_MB=2

redoubt up --copies 1 --port 25432 --history off --detach
psql -XqAt -v ON_ERROR_STOP=1 "$(redoubt status -o json | jq -r .endpoints.primary)" <<'SQL'
\connect template1
CREATE TABLE t (id serial PRIMARY KEY, n int, pad text) WITH (fillfactor = 10, autovacuum_enabled = off);
INSERT INTO t (n, pad) SELECT i, repeat('x', 700) FROM generate_series(1, 1000) i;
CREATE INDEX ON t USING brin (n) WITH (pages_per_range = 1);
CREATE SEQUENCE down INCREMENT -3;
SELECT nextval('down');
CREATE DATABASE copy;
CREATE DATABASE renamed;
\connect copy
SELECT nextval('down'), nextval('down');
INSERT INTO t (n) SELECT generate_series(1, 10);
\connect renamed
INSERT INTO t (n) SELECT generate_series(1, 10);
\connect postgres
ALTER DATABASE renamed RENAME TO closed;
ALTER DATABASE closed ALLOW_CONNECTIONS false;
CHECKPOINT;
SQL

# The clean stop of a compute that has used none of the sequences leaves them as storage has them.
redoubt drill wipe compute
redoubt down
rm -rf $work/down/cluster/{logs,tls,control.sock,compute*}
find $work/down -name '*.key' -delete
[ ! -e $work/down/cluster/secret ] || printf '%064d' 0 >$work/down/cluster/secret
tar --create --sparse --owner=0 --group=0 --numeric-owner --directory $work ./down | zstd -19 --long=27 >"$here/incomplete-wal.tar.zst"
