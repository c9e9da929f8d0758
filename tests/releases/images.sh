#!/usr/bin/env bash
# images.sh COMMIT: makes the images of a release from the history of this repository, once, with the release's own images/rootfs.sh.
# They hold its development build and PostgreSQL 17, and the commit is their tag.
# It prints the folder of build.sh, which then has images/*.tar for "kube load".
set -euo pipefail
# shellcheck source=tests/kubernetes/common.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../kubernetes/common.sh"

[ $# = 1 ] || fail "Usage: images.sh COMMIT" 2
release=$("$top/tests/releases/build.sh" "$1")
if [ ! -d "$release/images" ]; then
  work=$release/images.work
  mkdir -p "$work/archives"
  [ ! -d "$home/tools" ] || ln -sfn "$(realpath "$home/tools")" "$work/tools"

  # build.sh has built the release for today's .NET, so its images need that runtime instead of the one that it names.
  dotnet=$(dotnet --version)
  sed -i -E "/AspNetCore.App/s/grep '\^[0-9]+/grep '^${dotnet%%.*}/" "$release/source/images/rootfs.sh"
  env -u REDOUBT_ROOT -u REDOUBT_PUBLISHED REDOUBT_HOME="$work" REDOUBT_IMAGE_BUILD=development DOTNET_TieredPGO=0 \
    "$release/source/images/rootfs.sh" "$work/folders" 17 >"$release/images.log" 2>&1 ||
    fail "The images of release $1 cannot be made; see $release/images.log"
  image_archive "$work" "$work/folders/redoubt" "redoubt:$1" >"$work/archives/redoubt.tar"
  image_archive "$work" "$work/folders/redoubt-compute-pg17" "redoubt-compute:$1-pg17" >"$work/archives/redoubt-compute.tar"
  mv "$work/archives" "$release/images"
  rm -rf "$work"
fi
echo "$release"
