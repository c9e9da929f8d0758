#!/usr/bin/env bash
# build.sh [PREFIX] [TAG]: builds the images, and prints their names last.
#   PREFIX      goes before each name, such as registry.example.com/redoubt/
#   TAG         the default is the chart's appVersion
#   DOCKER      the builder; the default is the first of docker, podman and buildah that is installed
#   MAJORS      the versions of PostgreSQL; the default is "17 18", and 19 is a preview
#   TARGETARCH  amd64 or arm64: for that processor
#   PLATFORMS   such as linux/amd64,linux/arm64: for all of them with docker buildx, with an SBOM, and straight into the registry
# Compilers run on the builder's own processor. Debian's packages for another are installed under QEMU, which Docker Desktop has.

# This script runs on macOS too: bash 3.2 and POSIX tools.
set -euo pipefail
fail() { echo "$1" >&2; exit "${2:-1}"; }
case $#:${1:-} in
  *:-h | *:--help) exec sed -n '2,9s/^# //p' "$0" ;;
  *:-* | [3-9]:*) fail "Usage: images/build.sh [PREFIX] [TAG]" 2 ;;
esac
CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")/.."
prefix=${1:-}
prefix=${prefix:+${prefix%/}/}
version=$(awk '$1 == "appVersion:" { gsub(/"/, ""); print $2 }' charts/redoubt/Chart.yaml)
tag=${2:-$version}
prefixes='^([][[:alnum:].:_-]+/([[:lower:][:digit:]._-]+/)*)?$' tags='^[[:alnum:]_][[:alnum:]_.-]*$'
[[ $prefix =~ $prefixes ]] || fail "'$1' is no prefix of an image's name; write one such as registry.example.com/redoubt/" 2
[[ $tag =~ $tags ]] || fail "'$tag' is no tag of an image; use letters, digits, dots, dashes and underscores." 2
majors=${MAJORS:-17 18}
# shellcheck source=images/engine.sh
. images/engine.sh
docker=${DOCKER:-$(installed_engine)}
[ -n "$docker" ] || fail "None of docker, podman and buildah is installed; install one, or name it in DOCKER."
command -v "$docker" >/dev/null || fail "DOCKER names $docker, which is not installed; name docker, podman or buildah."
for major in $majors; do
  case $major in 17 | 18 | 19) ;; *) fail "MAJORS has '$major'; write some of 17, 18 and 19, with spaces between them." 2 ;; esac
done
case ${TARGETARCH:-} in '' | amd64 | arm64) ;; *) fail "TARGETARCH is '$TARGETARCH'; write amd64 or arm64." 2 ;; esac
if [ -n "${PLATFORMS:-}" ]; then
  [ -z "${TARGETARCH:-}" ] || fail "PLATFORMS and TARGETARCH are both set; unset one of them." 2
  [ -n "$prefix" ] ||
    fail "Images for several processors go into a registry; write its prefix: PLATFORMS=$PLATFORMS $0 registry.example.com/redoubt/" 2
  case ${docker##*/} in
    podman | buildah) fail "PLATFORMS needs docker buildx; with ${docker##*/}, set TARGETARCH or run packaging/release.sh." 2 ;;
  esac
fi

# A kubelet looks for a name without a registry under docker.io, as docker does; podman and buildah would put it under localhost.
case ${prefix%%/*} in
  '') prefix=docker.io/library/ ;;
  *.* | *:* | localhost) ;;
  *) [ "${docker##*/}" = docker ] || prefix=docker.io/$prefix ;;
esac
export BUILDAH_LAYERS=${BUILDAH_LAYERS:-true} # the images share their build stage

# Gives each stage of a Dockerfile its platform. The file cannot say it: Docker without buildx knows no BUILDPLATFORM,
# and Debian 12's Buildah does not expand it.
cross_compiling() {
  local own=\$BUILDPLATFORM
  case ${docker##*/} in podman | buildah) own=linux/$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/') ;; esac
  awk -v own="$own" -v target="${TARGETARCH:-}" '
    $1 == "FROM" && ($NF == "sdk" || $NF == "build") { $1 = "FROM --platform=" own }
    $1 == "FROM" && target != "" { $1 = "FROM --platform=linux/" target }
    { print }' "$1"
}

built=
build() { # build DOCKERFILE NAME [OPTION...]
  local file=$1 name=$2
  shift 2
  # A cached base image may be too old: some versions of .NET 10 crash on Apple's M4.
  set -- "$@" --pull --label "org.opencontainers.image.version=$version" -t "$name" .
  if [ -n "${PLATFORMS:-}" ]; then
    "$docker" buildx build --platform "$PLATFORMS" --sbom=true --provenance=true --push -f - "$@" <<<"$(cross_compiling "$file")"
  elif [ -n "${TARGETARCH:-}" ]; then
    "$docker" build --platform "linux/$TARGETARCH" --build-arg "TARGETARCH=$TARGETARCH" -f - "$@" <<<"$(cross_compiling "$file")"
  else
    "$docker" build -f "$file" "$@"
  fi
  built=$built$name$'\n'
}

build images/Dockerfile "${prefix}redoubt:$tag"
for major in $majors; do
  build images/Dockerfile.compute "${prefix}redoubt-compute:$tag-pg$major" --build-arg "PG_MAJOR=$major"
done
printf %s "$built"
