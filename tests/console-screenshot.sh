#!/usr/bin/env bash
# console-screenshot.sh [FILE]: makes the manual's picture of the web console (default: docs/images/console.png).
# It runs a temporary cluster for a minute under pgbench, with a migration that holds a lock. It needs chromium, and looks best
# with the font Inter: apt-get install chromium fonts-inter. pngquant, where it is installed, makes the file smaller.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
file=$(realpath -m "${1:-$root/docs/images/console.png}")
command -v chromium >/dev/null || { echo "Chromium is not installed; install it: apt-get install chromium" >&2; exit 1; }
work=$(mktemp -d) console=
chmod 755 "$work"
cluster=(--name shop --dir "$work/shop")

end() {
  [ -z "$console" ] || kill "$console" || :
  "$root/redoubt" down "${cluster[@]}" --destroy >/dev/null || :
  rm -rf "$work"
}
trap end EXIT

"$root/redoubt" up "${cluster[@]}" --copies 3 --detach >/dev/null
uri=$("$root/redoubt" uri "${cluster[@]}") bin=$("$root/redoubt" bindir)
sql() { "$root/redoubt" psql "${cluster[@]}" -- --quiet --set ON_ERROR_STOP=1 "$@" >/dev/null; }
bench() { PGAPPNAME=$1 "$bin/pgbench" --no-vacuum --protocol prepared --file "$work/$1.sql" "${@:2}" "$uri" >/dev/null; }
now() { date -u +%FT%TZ; }

sql <<'SQL'
CREATE TABLE products (id int PRIMARY KEY, stock int NOT NULL);
CREATE TABLE orders (id bigserial PRIMARY KEY, product int NOT NULL, total numeric NOT NULL);
INSERT INTO products SELECT g, 100000 FROM generate_series(1, 5000) g;
INSERT INTO orders (product, total) SELECT 1 + g % 5000, g % 90 FROM generate_series(1, 200000) g;
SQL
cat >"$work/checkout.sql" <<'SQL'
\set id random(1, 5000)
UPDATE products SET stock = stock - 1 WHERE id = :id;
INSERT INTO orders (product, total) VALUES (:id, 25);
SQL
cat >"$work/reports.sql" <<'SQL'
SELECT product, sum(total) FROM orders GROUP BY product ORDER BY 2 DESC LIMIT 10;
\sleep 50 ms
SQL

exec 3< <(exec "$root/redoubt" console "${cluster[@]}" 2>/dev/null)
console=$!
read -r url <&3

bench checkout --client 8 --time 62 & clients=($!)
bench reports --client 2 --time 62 & clients+=($!)
sleep 30
from=$(now)
bench checkout --client 6 --time 16 & clients+=($!)
PGAPPNAME=migration sql -c BEGIN -c 'ALTER TABLE products ADD COLUMN discount numeric' -c '\! sleep 10' -c COMMIT
to=$(now)
wait "${clients[@]}"

flags=(--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update --disable-sync)
flags+=(--no-proxy-server '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' "--user-data-dir=$work/chromium")
[ "$(id -u)" != 0 ] || flags+=(--no-sandbox)
mkdir -p "$(dirname "$file")"
chromium "${flags[@]}" --hide-scrollbars --window-size=1280,1000 --force-device-scale-factor=1.5 --virtual-time-budget=900 \
  "--screenshot=$file" "$url/load?since=60&from=$from&to=$to" >"$work/log" 2>&1 || { cat "$work/log" >&2; exit 1; }
! command -v pngquant >/dev/null || pngquant --force --strip --nofs --output "$file" "$file"
echo "$file"
