#!/usr/bin/env bash
# laptop.sh FOLDER: under "kube run", makes the home folder of a user of ./redoubt kind, and prints the commands that enter it.
# Its PATH has kubectl, Helm, the stand-ins, and busybox's versions of POSIX tools. REDOUBT_TEST_BASH names another bash, such as 3.2.
# The nodes get what they would pull: conda-forge's Prometheus, and for Grafana a busybox that answers its probe.
set -euo pipefail
# shellcheck source=tests/kubernetes/common.sh
. "$(dirname "$0")/../common.sh"
busybox=$runtime/root/bin/busybox
mkdir -p "$1/bin"
cd "$1"

for tool in awk cat cp dirname grep ls mkdir rm sleep sort touch tr xargs; do ln -s "$busybox" "bin/$tool"; done
ln -s "$(command -v kubectl)" "$(command -v helm)" "$(command -v cksum)" "$here"/stand-ins/{docker,kind} bin/
ln -s "${REDOUBT_TEST_BASH:-$BASH}" bin/bash
# busybox's sed has the regular expressions of GNU.
printf '#!/bin/sh\nexec %s --posix "$@"\n' "$(command -v sed)" >bin/sed
chmod +x bin/sed
echo first >sources

load() { # load NAME ENTRYPOINT
  local name
  chmod -R a+rX "$1"
  echo "{\"Entrypoint\":[$2],\"Env\":[\"PATH=/bin\"]}" >"$1/config.json"
  name=$(awk -v name="/$1:" '$1 == "image:" && index($2, name) { print $2 }' "$top/kind/monitoring/objects.yaml")
  image_archive . "$1" "$name" >image.tar
  "$here/kube" load image.tar
  rm -r "$1" ./*.tar ./*.json
}

mkdir -p {prometheus,grafana}/rootfs/bin grafana/rootfs/www/api
cp "$cache/prometheus/bin/prometheus" prometheus/rootfs/bin/
{ ldd prometheus/rootfs/bin/prometheus 2>/dev/null | grep -o '/[^ ]*' || :; } | xargs -r cp -L --parents -t prometheus/rootfs
load prometheus '"prometheus"'
cp "$busybox" grafana/rootfs/bin/
echo stand-in >grafana/rootfs/www/api/health
load grafana '"busybox","httpd","-f","-p","3000","-h","/www"'

printf 'export HOME=%q PATH=%q CTR=%q\n' "$PWD" "$PWD/bin" "$(command -v ctr)"
