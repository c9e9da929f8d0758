#!/usr/bin/env bash
# draw-benchmarks.sh FOLDER [SVG]: draws the headline ratios in a folder of tests/run-benchmarks.sh, by default as the manual's chart.
set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd)
fail() { echo "$1" >&2; exit "${2:-1}"; }

[ $# = 1 ] || [ $# = 2 ] || fail "Usage: draw-benchmarks.sh FOLDER [SVG]" 2
folder=$1 chart=${2:-$root/docs/images/benchmarks.svg}
hash gnuplot jq 2>/dev/null || fail "gnuplot or jq is missing; install them: apt-get install gnuplot-nox jq"

# Result, row, what is measured, what it is compared with.
bars="\
commit-shards|1 client|Commits, 1 client|six copies, against stock with five standbys
commit-shards|16 clients|Commits, 16 clients|six copies, against stock with five standbys
commit-shards|64 clients|Commits, 64 clients|six copies, against stock with five standbys
commit-shards|16 clients, after a checkpoint|Commits after a checkpoint, 16 clients|six copies, against stock with five standbys
commit-shards|16 clients, against three servers|Commits, 16 clients|six copies, against stock with two standbys
commit-three|16 clients|Commits, 16 clients|three copies, against stock with two standbys
load-shards|COPY of 128 MiB|COPY|six copies, against stock with five standbys
load-shards|CREATE INDEX|CREATE INDEX|six copies, against stock with five standbys
load-shards|bulk UPDATE|Bulk UPDATE|six copies, against stock with five standbys
load-shards|longest read of another session|Slowest read during those loads|six copies, against stock with five standbys
recovery|256 MiB of log|Restart after a crash|against stock's recovery of 256 MiB of WAL
recovery|failover to a replica|Failover|against promoting a stock standby
recovery|planned switchover|Switchover|against promoting a stock standby
replica-new|replay lag of a new replica at 1000 writes/s, p50|Replica lag, median|against a stock standby
stream-throughput|backlog, 1000 rows per transaction|Change stream|against pg_recvlogical
branch-create|100 MiB, creation and first answer, p50|A branch of 100 MiB, to its first answer|against CREATE DATABASE … TEMPLATE"

data=$(mktemp)
trap 'rm -f "$data" "$data.svg"' EXIT
while IFS='|' read -r result row what against; do
  [ -s "$folder/$result.json" ] || fail "$folder/$result.json is missing; run: tests/run-benchmarks.sh $folder $result"

  # A time is inverted, so that more is always better.
  jq -er --arg row "$row" --arg what "$what" --arg against "$against" '
    first(.rows[] | select(.name == $row and .ratio > 0))
    | (.unit == "ms" or .unit == "s") as $is_time
    | [.ratio] + (.ratioRange // [.ratio, .ratio]) | map(if $is_time then 1 / . else . end) + [$what, $against] | @tsv
    ' "$folder/$result.json" >>"$data" || fail "$folder/$result.json has no ratio for the row '$row'; correct its name in this script."
done <<<"$bars"

# The background is opaque, so the chart looks the same on a light and on a dark page.
gnuplot <<END
set encoding utf8
set datafile separator tab
stats '$data' using 2:3 nooutput
bars = STATS_records
low(a, b) = a < b ? a : b
high(a, b) = a > b ? a : b
set terminal svg size 860, 36 * bars + 80 noenhanced font 'Helvetica,Arial,sans-serif,13' background '#ffffff'
set output '$data.svg'
set lmargin at screen 0.37
set rmargin at screen 0.98
set logscale x 2
least = low(low(STATS_min_x, STATS_min_y), 0.7)
most = high(high(STATS_max_x, STATS_max_y), 1.5)
room = (most / least) ** 0.17
left = least / room
set xrange [left : most * room]
set yrange [bars - 0.4 : -0.6]
set xtics ('1/16×' 1/16., '1/8×' 1/8., '1/4×' 0.25, '1/2×' 0.5, '1× = stock' 1, '2×' 2, '4×' 4, '8×' 8, '16×' 16) scale 0
set xlabel "Redoubt's speed over stock's: right is faster. Lines span the rounds." textcolor '#57606a'
set grid xtics linetype 1 linecolor '#d8dee4'
set arrow from 1, graph 0 to 1, graph 1 nohead front linewidth 1.5 linecolor '#1f2328'
unset ytics
unset border
unset key
set style fill solid noborder
plot '$data' using 1:0:(low(\$1, 1)):(high(\$1, 1)):(\$0 - 0.3):(\$0 + 0.3):(\$1 >= 1 ? 0x218bff : 0xe16f24) \
    with boxxyerror linecolor rgb variable, \
  '' using 2:0:(\$3 - \$2):(0) with vectors nohead linecolor '#1f2328', \
  '' using (\$1 >= 1 ? high(\$2, \$3) : NaN):0:(sprintf('%.2f×', \$1)) with labels left offset 0.6, 0, \
  '' using (\$1 < 1 ? low(\$2, \$3) : NaN):0:(sprintf('%.2f×', \$1)) with labels right offset -0.6, 0, \
  '' using (left):0:4 with labels right offset -0.5, 0.4, \
  '' using (left):0:5 with labels right offset -0.5, -0.35 font ',11' textcolor '#57606a'
END
cp "$data.svg" "$chart"
echo "$chart"
