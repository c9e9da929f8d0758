#!/usr/bin/env bash
# sandbox.sh FOLDER COMMAND...: runs a command where images can be built, run and pushed for x86-64 and arm64. As root.
# FOLDER keeps buildah's layers and a registry's files from one call to the next. The registry listens on loopback, at $REGISTRY,
# and also answers for the registries of the base images, with what bases.sh has put there.
# The registry, all mounts and QEMU's binfmt handler belong to namespaces that end with the command.
set -euo pipefail
fail() { echo "$1" >&2; exit "${2:-1}"; }
[ $# -ge 2 ] || fail "Usage: sandbox.sh FOLDER COMMAND..." 2
cache=${XDG_CACHE_HOME:-$HOME/.cache}/redoubt

if [ $$ != 1 ]; then
  "$(dirname "$0")/install.sh"
  # Only a process outside a user namespace can give it more than one user. Programs get their capabilities after that.
  (
    while [ /proc/$$/ns/user -ef /proc/self/ns/user ]; do sleep 0.05; done
    for map in gid_map uid_map; do echo '0 0 65536' >/proc/$$/$map; done
  ) &
  exec unshare --user sh -c 'until grep -q . /proc/self/uid_map; do sleep 0.05; done
    exec unshare --mount --pid --ipc --kill-child --mount-proc "$@"' sh "$0" "$@"
fi

mkdir -p "$1"/{bin,build,nuget}
SANDBOX=$(realpath "$1")
shift
export SANDBOX PATH=$SANDBOX/bin:$cache/release-tools/bin:$cache/helm/bin:$PATH:/usr/sbin:/sbin

mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
sed "s|:/usr/[^:]*:|:$cache/image-tools/qemu-aarch64:|" "$cache/image-tools/qemu-aarch64.conf" >/proc/sys/fs/binfmt_misc/register

cat >"$SANDBOX/registry.yaml" <<END
version: 0.1
storage: {filesystem: {rootdirectory: "$SANDBOX/registry"}}
http: {addr: "$(cat "$SANDBOX/address" 2>/dev/null || echo 127.0.0.1:0)"}
END
: >"$SANDBOX/registry.log"
"$cache/image-tools/docker-registry" serve "$SANDBOX/registry.yaml" >>"$SANDBOX/registry.log" 2>&1 &
until REGISTRY=$(grep -oP 'listening on \K[0-9.:]+' "$SANDBOX/registry.log"); do
  kill -0 $! 2>/dev/null || fail "The registry did not start: $(tail -n 1 "$SANDBOX/registry.log")"
  sleep 0.05
done
echo "$REGISTRY" >"$SANDBOX/address"

for host in docker.io mcr.microsoft.com; do
  printf '[[registry]]\nprefix = "%s"\nlocation = "%s"\ninsecure = true\n' "$host" "$REGISTRY/$host"
done >"$SANDBOX/registries.conf"
printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "%s"\n' "$SANDBOX/store" "$SANDBOX/run" >"$SANDBOX/storage.conf"

# NuGet's packages are downloaded once for both processors, and neither they nor the compilers' files are copied into a layer.
rm -f "$SANDBOX/bin/buildah"
buildah=$(command -v buildah)
cat >"$SANDBOX/bin/buildah" <<END
#!/bin/sh
[ "\$1" != build ] || { shift; set -- build -v "$SANDBOX/nuget:/root/.nuget" -v "$SANDBOX/build:/build" "\$@"; }
exec $buildah --root "$SANDBOX/store" --runroot "$SANDBOX/run" --registries-conf "$SANDBOX/registries.conf" "\$@"
END
chmod +x "$SANDBOX/bin/buildah"
hash -r

# chroot needs neither a container runtime nor a network plugin. The variable with the underscore is what buildah unshare sets.
export REGISTRY CONTAINERS_STORAGE_CONF=$SANDBOX/storage.conf DOCKER=buildah
export BUILDAH_ISOLATION=chroot _CONTAINERS_USERNS_CONFIGURED="done"
"$@"
