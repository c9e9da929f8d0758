#!/usr/bin/env bash
# Brings the images of images/rootfs.sh up to date and lets containerd unpack them, once: each node's store is hard links to that one.
set -euo pipefail
# shellcheck source=tests/kubernetes/common.sh
. "$(dirname "$0")/common.sh"

[ -n "${REDOUBT_E2E_ROOTFS:-}" ] || REDOUBT_IMAGE_BUILD=${REDOUBT_IMAGE_BUILD:-development} "$top/images/rootfs.sh" "$images" 17 18
exec 9>"$images/.lock"
flock 9
store=$images/containerd
if [ -d "$store" ] && [ -z "$(find "$images"/*/config.json "$0" -newer "$store" -print -quit)" ]; then exit 0; fi

work=$(mktemp -d /tmp/redoubt-images.XXXXXX)
trap 'rm -rf "$work" "$store.new"' EXIT
rm -rf "$store" "$store.new"
cat >"$work/containerd.toml" <<END
version = 2
root = "$store.new"
state = "$work/state"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.grpc.v1.cri"]
grpc.address = "$work/containerd.sock"
END
# Its mounts and whatever it leaves in /run end with its mount namespace.
# shellcheck disable=SC2016 # for the inner shell
setpriv --pdeathsig KILL unshare --mount --net sh -c 'mount -t tmpfs tmpfs /run && exec containerd --config "$0"' \
  "$work/containerd.toml" >"$work/log" 2>&1 &
containerd=$!

import() { image_archive "$work" "$@" | ctr -a "$work/containerd.sock" -n k8s.io images import - >/dev/null; }

# The image that holds a pod's namespaces: a busybox that sleeps.
mkdir -p "$work/pause/rootfs/bin"
cp "$runtime/root/bin/busybox" "$work/pause/rootfs/bin/"
for name in $("$runtime/root/bin/busybox" --list | grep -vx busybox); do ln -s busybox "$work/pause/rootfs/bin/$name"; done
chmod -R a+rX "$work/pause"
echo '{"Entrypoint":["sleep","2147483647"],"Env":["PATH=/bin"]}' >"$work/pause/config.json"

soon test -S "$work/containerd.sock"
tag=$(awk '$1 == "appVersion:" { gsub(/"/, ""); print $2 }' "$top/charts/redoubt/Chart.yaml")
import "$work/pause" localhost/pause:1
# The second names are for upgrades.
import "$images/redoubt" "redoubt:$tag" "redoubt:$tag-again"
import "$images/redoubt-compute-pg17" "redoubt-compute:$tag-pg17" "redoubt-compute:$tag-pg17-again"
import "$images/redoubt-compute-pg18" "redoubt-compute:$tag-pg18"
import "$images/postgres-17" postgres:17
kill "$containerd"
wait "$containerd" || :
mv "$store.new" "$store"
touch "$store"
