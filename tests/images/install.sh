#!/usr/bin/env bash
# Puts the programs of the image tests into the user's cache, once. Exit status 3: this machine cannot run them, and one line says why.
set -euo pipefail
cache=${XDG_CACHE_HOME:-$HOME/.cache}/redoubt
unfit() { echo "The image tests need $1." >&2; exit 3; }
[ "$(id -u)" = 0 ] || unfit "root: run them with sudo"
[ "$(uname -m)" = x86_64 ] || unfit "an x86-64 machine"
for program in buildah mmdebstrap micromamba curl openssl ss; do command -v "$program" >/dev/null || unfit "$program: install it"; done
unshare --map-root-user --mount mount -t binfmt_misc none /proc/sys/fs/binfmt_misc 2>/dev/null ||
  unfit "a user namespace with a binfmt_misc of its own: run them on Linux 6.7 or later"

# The same lock and marks as tests/Fixtures/CondaForge.cs.
mkdir -p "$cache"
exec 9<"$cache"
flock 9

conda() { # conda ENVIRONMENT PACKAGE...
  [ ! -e "$cache/$1.installed" ] || return 0
  rm -rf "${cache:?}/$1"
  micromamba create -y -q -p "$cache/$1" -c conda-forge "${@:2}" >&2
  touch "$cache/$1.installed"
}
conda helm kubernetes-helm=3
conda release-tools syft=1 oras=1 cosign=3.0

# Unpacked, not installed: the packages would start a registry and register QEMU for the whole machine. QEMU is Debian 13's, and static.
[ ! -e "$cache/image-tools.installed" ] || exit 0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
mmdebstrap --quiet --variant=extract --include=qemu-user trixie "$work/13"
mmdebstrap --quiet --variant=extract --include=docker-registry bookworm "$work/12"
mkdir -p "$cache/image-tools"
cp "$work"/13/usr/{bin/qemu-aarch64,share/qemu/binfmt.d/qemu-aarch64.conf} "$work/12/usr/bin/docker-registry" "$cache/image-tools/"
touch "$cache/image-tools.installed"
