#!/usr/bin/env bash
# make-fixture.sh COMMIT [NAME]: lets that release write clusters, and packs them into NAME.tar.zst beside this script, for
# StoredClusterTests. NAME is the commit, or the version of a release that is being made.
# Each cluster is there twice: COPIES-down after ./redoubt down, COPIES-killed after SIGKILL of all its processes.
# A case's folder holds cluster/, digest (what digest.sql said) and, where the release had them, archive/, snapshot-digest and
# branch-digest. From 0.3.0 on the cluster has two shards, a history window and a load history, and its branch has a backup.
# Run it as root: host name and paths, which end up in the files, are neutral in namespaces of its own. It needs psql, jq and zstd.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
fail() { echo "$1" >&2; exit "${2:-1}"; }

[ $# = 1 ] || [ $# = 2 ] || fail "Usage: make-fixture.sh COMMIT [NAME]" 2
commit=$1 name=${2:-$1} work=/tmp/fixture
if [ "$(hostname)" != fixture ]; then
  exec unshare --uts bash -c 'hostname fixture && exec "$@"' bash "$0" "$@"
fi

[ ! -e $work ] || fail "$work exists; remove it."
mkdir -p $work/cases
cp -rL "$("$here/build.sh" "$commit")" $work/release
redoubt() { timeout 60 $work/release/redoubt "$@" --name fixture --dir $work/cluster; }
trap '[ $? = 0 ] || tail $work/cluster/logs/*; redoubt down; rm -rf $work' EXIT

export AWS_EC2_METADATA_DISABLED=true LC_ALL=C TZ=UTC
sql() { psql -XqAt "$(redoubt status -o json | jq -r .endpoints.primary)" "$@"; }
has_archive() { [ "$commit" != 0a67590 ]; }
has_branches() { has_archive && [ "$commit" != 33c64ee ]; }
has_shards() { has_branches && [ "$commit" != de5f6007 ]; }

await() {
  local deadline=$((SECONDS + 180))
  until "$@"; do
    [ $SECONDS -lt $deadline ] || fail "Waited in vain for: $*"
    sleep 1
  done
}

has_removed_log() { ! grep -qE '"(Horizon|BaseEnd)": 0,' $work/cluster/storage-*/group-*/segment; }
is_collected() { sql -c 'UPDATE items SET made = made WHERE id % 100 = 1' && has_removed_log; }
has_base() { redoubt archive check "$@" >/dev/null 2>&1; }
is_divided() { redoubt status -o json | jq -e '.pageLayout | .pageShards == 2 and .currentHolders == 3 and .change == null' >/dev/null; }
is_open() { [ "$(sql -c "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")" = 1 ]; }
is_gone() { ! ps -o stat= -p "$1" | grep -qv Z; }

family() {
  local child
  echo "$1"
  for child in $(pgrep -P "$1"); do family "$child"; done
}

# keep CASE: without logs, certificates and keys, which no release needs to start. A branch needs its generated passwords.
keep() {
  mkdir "$work/cases/$1"
  cp -a $work/cluster $work/digest "$work/cases/$1/"
  ! has_archive || cp -a $work/archive $work/snapshot-digest "$work/cases/$1/"
  ! has_branches || cp -a $work/branch-digest "$work/cases/$1/"
  rm -rf "$work/cases/$1"/cluster/{logs,tls,control.sock}
  find "$work/cases/$1" -name '*.key' -delete
  [ ! -e $work/cluster/secret ] || printf '%064d' 0 >"$work/cases/$1/cluster/secret"
}

# load COPIES GROUPS: starts a new cluster and fills it.
load() {
  local options=() backup=()
  rm -rf $work/cluster $work/archive
  cat >$work/manifest.yaml <<MANIFEST
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata: {name: fixture}
spec:
  storage: {copies: $1, groups: $2}
  postgres:
    parameters: {max_prepared_transactions: "5", wal_level: logical}
MANIFEST
  ! has_archive || options=(--archive "file://$work/archive")
  ! has_shards || options+=(--page-copies 3 --page-shards 2 --history 1h) backup=(--backup)
  redoubt up -f $work/manifest.yaml --port 25432 "${options[@]}" --detach
  ! has_shards || await is_divided
  if has_archive; then
    sql -c 'CREATE PUBLICATION everything FOR ALL TABLES' -c "SELECT pg_create_logical_replication_slot('follower', 'pgoutput')" >/dev/null
  fi
  sql -f "$here/data.sql" -f <(echo '\connect postgres') -f "$here/changes.sql" >/dev/null
  if has_archive; then
    sql -f "$here/digest.sql" >$work/snapshot-digest
    redoubt snapshot create before
    await has_base
  fi
  if has_branches; then
    redoubt branch create dev --start "${backup[@]}"
    psql -XqAt -v ON_ERROR_STOP=1 "$(redoubt uri --branch dev | sed -E 's,/app([?]|$),/postgres\1,')" \
      -c "INSERT INTO items (name) VALUES ('late, in the branch')" -f "$here/digest.sql" >$work/branch-digest
    ! has_shards || await has_base --branch dev
  fi
}

# make_cases COPIES GROUPS
make_cases() {
  local copies=$1 groups=$2 pids

  # With one copy, the longest frame gets a log file of its own.
  export REDOUBT_LOG_FILE_MB=$((copies == 1 ? 1 : 2))
  load "$copies" "$groups"
  sql -f "$here/changes.sql" >/dev/null
  sql -f "$here/digest.sql" >$work/digest
  redoubt down
  keep "$copies-down"

  if has_archive || [ "$groups" = 1 ]; then
    redoubt up --detach
  else
    # 0a67590 cannot restart this cluster of several groups. A new one runs until it has removed old log and moved its horizon.
    REDOUBT_LOG_RETENTION_MB=0 load "$copies" "$groups"
    await is_collected
  fi

  # One transaction is open at the kill, and one of several copies lacks the last commits.
  sql -c 'BEGIN' -c 'CREATE TABLE uncommitted ()' -c "INSERT INTO items (name) VALUES ('late, never')" \
    -c 'SELECT pg_sleep(600)' 2>/dev/null &
  await is_open
  redoubt status -o json >$work/status
  pids=$(family "$(jq .supervisorPid $work/status)" | paste -sd,)
  [ "$copies" = 1 ] || kill -STOP "$(jq '.processes[] | select(.name == "storage-1") | .pid' $work/status)"
  psql -XqAt "$(jq -r .endpoints.primary $work/status)" -f "$here/changes.sql" -o $work/digest -f "$here/digest.sql" </dev/null
  sed -i '$!d' $work/digest
  tr , '\n' <<<"$pids" | xargs kill -STOP 2>/dev/null || true
  tr , '\n' <<<"$pids" | xargs kill -KILL 2>/dev/null || true
  await is_gone "$pids"
  wait || true
  keep "$copies-killed"
}

if has_shards; then
  make_cases 6 1
elif has_archive; then
  make_cases 3 2
else
  make_cases 1 1
  make_cases 3 2
  make_cases 6 1
fi

# Files of one name stand together, so that zstd finds what the copies have in common.
cd $work/cases
{ find . -mindepth 1 -type d | sort; find . ! -type d ! -type s -printf '%f %p\n' | sort | cut -d' ' -f2; } |
  tar --create --sparse --no-recursion --owner=0 --group=0 --numeric-owner --files-from=- |
  zstd -15 --long=27 >"$here/$name.tar.zst"
