#!/usr/bin/env bash
# load-kind.sh [TAG] [CLUSTER]: puts the images into the nodes of a kind cluster.
set -euo pipefail
CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")/.."
version=$(awk '$1 == "appVersion:" { gsub(/"/, ""); print $2 }' charts/redoubt/Chart.yaml)
tag=${1:-$version}
# shellcheck source=images/engine.sh
. images/engine.sh
docker=${DOCKER:-$(installed_engine)}
docker=${docker:-docker}
images=("redoubt:$tag")
for major in ${MAJORS:-17 18}; do images+=("redoubt-compute:$tag-pg$major"); done
[ "${docker##*/}" != docker ] || exec kind load docker-image --name "${2:-redoubt}" "${images[@]}"

# kind reads images only from docker; podman and buildah write an archive.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for image in "${images[@]/#/docker.io/library/}"; do
  # On a Mac, podman is a remote client, which cannot push into a file.
  case ${docker##*/} in
    podman*) "$docker" save -o "$work/image.tar" "$image" ;;
    *) "$docker" push "$image" "docker-archive:$work/image.tar:$image" ;;
  esac
  kind load image-archive --name "${2:-redoubt}" "$work/image.tar"
  rm "$work/image.tar"
done
