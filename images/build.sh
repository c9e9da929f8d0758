#!/usr/bin/env bash
# build.sh [PREFIX] [TAG]: builds the three images with docker (or what DOCKER names, for example podman). PREFIX: registry.example.com/redoubt/
# PLATFORMS=linux/amd64,linux/arm64 build.sh PREFIX: for both processors, each with a list of its contents (SBOM), and straight into the registry. Compilers run on the
# builder's own processor; only Debian's packages of the other one are installed under emulation (QEMU's binfmt handlers, which Docker Desktop has).
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
prefix=${1:-}
prefix=${prefix:+${prefix%/}/}
tag=${2:-$(sed -n 's/^appVersion: *"\?\([^"]*\)"\?$/\1/p' charts/redoubt/Chart.yaml)}
docker=${DOCKER:-docker}
[ -z "${PLATFORMS:-}" ] || [ -n "$prefix" ] ||
  { echo "Images for several processors go into a registry; write its prefix: PLATFORMS=$PLATFORMS $0 registry.example.com/redoubt/" >&2; exit 2; }

build() { # build DOCKERFILE OPTIONS
  local file=$1; shift
  if [ -n "${PLATFORMS:-}" ]; then
    # Only buildx knows a builder's platform.
    "$docker" buildx build --platform "$PLATFORMS" --sbom=true --provenance=true --push -f - "$@" . \
      < <(sed -E 's/^FROM (.+ AS (sdk|build|postgres))$/FROM --platform=$BUILDPLATFORM \1/' "$file")
  else
    "$docker" build -f "$file" "$@" .
  fi
}

build images/Dockerfile -t "${prefix}redoubt:$tag"
for major in 17 18; do
  build images/Dockerfile.compute --build-arg "PG_MAJOR=$major" -t "${prefix}redoubt-compute:$tag-pg$major"
done
[ -n "${PLATFORMS:-}" ] || "$docker" images --format '{{.Repository}}:{{.Tag}}  {{.Size}}' | grep -F "${prefix}redoubt" | grep -F ":$tag"
