#!/usr/bin/env bash
# Installs Grafana's npm packages into the cache, once for each lock file, and prints the folder.
set -euo pipefail
cd "$(dirname "$0")"
folder=${XDG_CACHE_HOME:-$HOME/.cache}/redoubt/grafana-$(sha256sum package-lock.json | cut -c1-12)
mkdir -p "$folder"
exec 9>"$folder/lock"
flock 9
if [ ! -e "$folder/installed" ]; then
  node -e 'process.exit(process.features.require_module ? 0 : 1)' ||
    { echo "Grafana's packages do not load in this Node.js; install 20.19, or 22.12 or newer" >&2; exit 1; }
  cp package.json package-lock.json "$folder"
  (cd "$folder" && npm ci --loglevel=error --ignore-scripts --no-audit --no-fund --prefer-offline >&2)
  touch "$folder/installed"
fi
echo "$folder"
