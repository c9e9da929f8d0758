#!/usr/bin/env bash
# postgres.sh FOLDER PORT: runs a PostgreSQL with TLS until standard input closes. Its password is "secret", its CA FOLDER/ca.crt.
set -euo pipefail
folder=$1 port=$2 server=$1/server as=()
for initdb in /usr/lib/postgresql/*/bin/initdb; do bin=$(dirname "$initdb"); done
[ "$(id -u)" != 0 ] || as=(setpriv --reuid postgres --regid postgres --clear-groups)

chmod 755 "$folder"
mkdir "$server"
openssl req -x509 -newkey rsa:2048 -nodes -keyout "$server/key" -out "$folder/ca.crt" -subj /CN=localhost \
  -addext subjectAltName=DNS:localhost -days 2 2>/dev/null
echo secret >"$folder/password"
[ ${#as[@]} = 0 ] || chown -R postgres "$server"
chmod 600 "$server/key"
"${as[@]}" "$bin/initdb" -D "$server/data" -U postgres --pwfile="$folder/password" -A scram-sha-256 --no-sync >/dev/null
trap '"${as[@]}" "$bin/pg_ctl" -D "$server/data" -m immediate stop >/dev/null' EXIT
"${as[@]}" "$bin/pg_ctl" -D "$server/data" -w -l "$server/log" \
  -o "-p $port -k $server -c fsync=off -c ssl=on -c ssl_cert_file=$folder/ca.crt -c ssl_key_file=$server/key" start >/dev/null
echo started
cat >/dev/null
