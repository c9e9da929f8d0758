#!/usr/bin/env bash
# Installs Grafana's npm packages into the cache, once for each lock file, and prints the folder.
set -euo pipefail
cd "$(dirname "$0")"
folder=${XDG_CACHE_HOME:-$HOME/.cache}/redoubt/grafana-$(sha256sum package-lock.json | cut -c1-12)
mkdir -p "$folder"
exec 9>"$folder/lock"
flock 9
if [ ! -e "$folder/installed" ]; then
  cp package.json package-lock.json "$folder"
  (cd "$folder" && npm ci --engine-strict --loglevel=error --ignore-scripts --no-audit --no-fund --prefer-offline >&2)
  touch "$folder/installed"
fi
echo "$folder"
