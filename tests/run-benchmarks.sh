#!/usr/bin/env bash
# run-benchmarks.sh FOLDER [all | NAME...]: runs the benchmarks that docs/reference/benchmarks.md quotes, one after the other, on the
# release build. Each writes NAME.json and NAME.log. A result that is there is kept, so the same command continues an interrupted run.
# That takes about 50 minutes on two cores, and needs root and 20 GB of disk. "all" adds the slow parts, which take six hours more.
# tests/draw-benchmarks.sh draws the manual's chart from the folder.
set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd)
fail() { echo "$1" >&2; exit "${2:-1}"; }

shards='--page-copies 3 --page-shards 2'

# Name, expected seconds, arguments of ./redoubt bench. The chart's rows come first.
usual="
commit-shards       305 commit --part steady --part checkpoint --clients 1,16,64 --seconds 9 $shards
commit-six          175 commit --part steady --clients 1,16,64 --seconds 6
commit-three        155 commit --part steady --clients 1,16,64 --seconds 9 --copies 3
load-shards         295 load --mb 128 $shards
load-six            105 load --mb 128 --rounds 1
cold                125 cold --mb 256 --seconds 3 $shards
recovery            185 recovery --mb 64,256 $shards
replica-new          90 replica --part new --rounds 3 --seconds 5 --scale 5 $shards
stream-throughput    75 stream --part throughput --rows 500000 $shards
branch-create        30 branch --part create --mb 100 --rounds 6 $shards
gateway-wake         25 gateway --part wake --wakes 12 $shards
commit-inserts       60 commit --part inserts --clients 1,16,64 --rounds 1 --seconds 3 --scale 1 $shards
commit-zones         60 commit --part steady --part inserts --clients 16 --rounds 1 --seconds 3 --scale 5 --copies 3 --zone-delay 1ms
traffic              50 traffic --seconds 10 --scale 10 $shards
layout              255 layout --mb 64 --rounds 1 --seconds 4 --scale 5 --disk-mb 512
replica-load         85 replica --part load --rounds 1 --seconds 2 --scale 1,5 --rate 2000 $shards
pages                30 pages --clients 1,16 --seconds 2 --copies 1
cache                65 cache --mb 128 --seconds 2 --copies 1
repair               20 repair --mb 256 --copies 3
snapshot            195 snapshot --seconds 5 --scale 10 $shards
archive-cost         60 archive --part cost --mb 512 --seconds 5 --scale 5 --copies 1
archive-commits      20 archive --part commits --objects 10000 --copies 3
archive-load         30 archive --part load --mb 256 --after-load 10 --copies 1
gateway-throughput   40 gateway --part throughput --seconds 2 --copies 1
gateway-connections  60 gateway --part connections --connections 2000 --copies 1
gateway-reads        35 gateway --part reads --seconds 3 --copies 1
gateway-switchover   15 gateway --part switchover --wakes 12 $shards
branch-space         15 branch --part space --mb 100 $shards
stream-latency       20 stream --part latency $shards
stream-memory        15 stream --part memory --mb 128 --copies 1
import               45 import --scale 10 $shards
upgrade              80 upgrade --mib 100,512 $shards
history              65 history --part mistakes --part wal --mib 100,512 --wal-mib 256
sampling             65 sampling --seconds 15 $shards
redo                 25 redo --rounds 200
"

# These spend their time waiting or setting up, so a smaller size would not make them short.
slow="
cost-three         1150 cost --copies 3
cost-shards        1200 cost $shards
everyday            280 everyday --copies 3
disks-eighth       1500 commit --copies 3 --disk-iops 375 --disk-mbps 16 --seconds 450
disks-whole        2600 commit --copies 3 --disk-iops 3000 --disk-mbps 125 --seconds 900
disks-unlimited     800 commit --copies 3 --part sustained
disks-load          750 load --copies 3 --disk-mbps 125 --rounds 1
disks-reads        1200 reads --copies 3 --disk-iops 375
disks-orders       1500 orders --copies 3 --disk-iops 375 --seconds 450
orders              800 orders --copies 3
gateway-pool        345 gateway --part pool --seconds 2 --copies 1
gateway-state        60 gateway --part state --seconds 3 --copies 1
gateway-idle        200 gateway --part idle --seconds 1 $shards
branch-idle         190 branch --part idle --rounds 4 --seconds 3 $shards
stream-cost         100 stream --part cost --seconds 3 $shards
history-window      260 history --part window --window-mib 1024 --turns 15 --seconds 5
archive-requests    150 archive --part requests --seconds 30 --copies 3
failover            450 failover --rounds 1
size-pages          900 size --part pages
size-tables         700 size --part tables
size-garbage       4500 size --part garbage
size-archive        400 size --part archive
storage-pool        700 storage-pool
regions             160 regions --copies 3
"

[[ $# -ge 1 && $1 != -* ]] || fail "Usage: run-benchmarks.sh FOLDER [all | NAME...]" 2
folder=$1
case ${2:-} in
  '') plan=$usual ;;
  all) plan=$usual$slow ;;
  *)
    plan=
    for name in "${@:2}"; do
      plan+=$(awk -v name="$name" '$1 == name { print; found = 1 } END { exit !found }' <<<"$usual$slow")$'\n' ||
        fail "There is no benchmark '$name'; this script lists them." 2
    done ;;
esac

command -v jq >/dev/null || fail "jq is missing; install it: apt-get install jq"
mkdir -p "$folder"

# The launcher chooses where the home is made. The build does not count as a benchmark's time.
home=$(realpath -ms "${REDOUBT_HOME:-$root/.redoubt}")
[ -e "$home" ] || "$root/redoubt" bindir >/dev/null
stamp=$("$root/services/build.sh" release "$home")/stamp
trap 'echo; exit 130' INT
failed=() started=$SECONDS
while read -r name expected arguments; do
  [ -n "$name" ] || continue
  result=$folder/$name.json log=$folder/$name.log began=$SECONDS
  printf '%-20s ' "$name"
  if [ -s "$result" ]; then
    if [ "$stamp" -nt "$result" ]; then echo "kept, but it is older than this build"; else echo kept; fi
    continue
  fi

  # After SIGINT a benchmark removes its servers and files.
  read -ra words <<<"$arguments"
  echo "./redoubt bench $arguments" >"$log"
  if timeout --foreground --signal=INT --kill-after=60 $((3 * expected + 120)) "$root/redoubt" bench "${words[@]}" -o json \
    >"$result.part" 2>>"$log" </dev/null && jq -e '.rows | length > 0' "$result.part" >/dev/null 2>>"$log"; then
    mv "$result.part" "$result"
    echo "$((SECONDS - began)) s, expected $expected s, steal $(jq .stealPercent "$result")%"
  else
    failed+=("$name")
    echo "FAILED after $((SECONDS - began)) s: $(tail -n 1 "$log")"
  fi
done <<<"$plan"

echo "$(((SECONDS - started + 30) / 60)) minutes in all"
[ ${#failed[@]} = 0 ] || fail "These failed, and the same command repeats them: ${failed[*]}"
