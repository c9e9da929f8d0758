#!/usr/bin/env bash
# build.sh [PREFIX] [TAG]: builds the three images with docker, podman or buildah: the first that is installed, or what DOCKER names. PREFIX: registry.example.com/redoubt/
# PLATFORMS=linux/amd64,linux/arm64 build.sh PREFIX: for both processors, each with a list of its contents (SBOM), and straight into the registry. Compilers run on the
# builder's own processor; only Debian's packages of the other one are installed under emulation (QEMU's binfmt handlers, which Docker Desktop has).
# MAJORS="17 18 19" build.sh: also the image of PostgreSQL 19, which is a preview.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
prefix=${1:-}
prefix=${prefix:+${prefix%/}/}
tag=${2:-$(sed -n 's/^appVersion: *"\?\([^"]*\)"\?$/\1/p' charts/redoubt/Chart.yaml)}
docker=${DOCKER:-$(command -v docker || command -v podman || command -v buildah || true)}
[ -n "$docker" ] || { echo "None of docker, podman and buildah is installed; install one, or name it in DOCKER." >&2; exit 1; }
[ -z "${PLATFORMS:-}" ] || [ -n "$prefix" ] ||
  { echo "Images for several processors go into a registry; write its prefix: PLATFORMS=$PLATFORMS $0 registry.example.com/redoubt/" >&2; exit 2; }

# A kubelet looks for a name without a registry under docker.io, as docker does; podman and buildah would put it under localhost.
case ${prefix%%/*} in
  '') prefix=docker.io/library/ ;;
  *.* | *:* | localhost) ;;
  *) [ "${docker##*/}" = docker ] || prefix=docker.io/$prefix ;;
esac
export BUILDAH_LAYERS=${BUILDAH_LAYERS:-true} # the compute images share their build stage

build() { # build DOCKERFILE OPTIONS
  local file=$1; shift
  if [ -n "${PLATFORMS:-}" ]; then
    # Only buildx knows a builder's platform.
    "$docker" buildx build --platform "$PLATFORMS" --sbom=true --provenance=true --push -f - "$@" . \
      < <(sed -E 's/^FROM (.+ AS (sdk|build))$/FROM --platform=$BUILDPLATFORM \1/' "$file")
  else
    "$docker" build -f "$file" "$@" .
  fi
}

build images/Dockerfile -t "${prefix}redoubt:$tag"
images=("${prefix}redoubt:$tag")
for major in ${MAJORS:-17 18}; do
  build images/Dockerfile.compute --build-arg "PG_MAJOR=$major" -t "${prefix}redoubt-compute:$tag-pg$major"
  images+=("${prefix}redoubt-compute:$tag-pg$major")
done
printf '%s\n' "${images[@]}"
