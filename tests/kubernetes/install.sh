#!/usr/bin/env bash
# Puts the cluster's programs into the user's cache, once: Kubernetes from conda-forge, the container runtime from Debian's packages.
# Nothing is installed on the machine. Exit status 3: this machine cannot run the cluster, and one line says why.
set -euo pipefail
# shellcheck source=tests/kubernetes/common.sh
. "$(dirname "$0")/common.sh"

[ "$(id -u)" = 0 ] || unfit "needs root: run the tests with sudo"
cgroup_check
for need in ip:iproute2 openssl:openssl unshare:util-linux nsenter:util-linux; do
  command -v "${need%:*}" >/dev/null || unfit "needs ${need%:*}: install ${need#*:}"
done
unshare --mount --pid --net --fork true 2>/dev/null || unfit "may not make namespaces here: run the tests on a virtual machine"
# Without it a pod gets no answer from a Service whose pod is on the same node. Loading it changes how the machine's own bridges filter.
[ -d /proc/sys/net/bridge ] || unfit "needs the kernel module br_netfilter: run modprobe br_netfilter"

# The same lock and marks as tests/Fixtures/CondaForge.cs, with which the environments are shared.
mkdir -p "$cache"
exec 9<"$cache"
flock 9

conda() { # conda ENVIRONMENT PACKAGE...
  [ ! -e "$cache/$1.installed" ] || return 0
  command -v micromamba >/dev/null || unfit "needs micromamba to fetch Kubernetes from conda-forge: install it"
  rm -rf "${cache:?}/$1"
  micromamba create -y -q -p "$cache/$1" -c conda-forge "${@:2}" >&2 || fail "micromamba could not install ${*:2}."
  touch "$cache/$1.installed"
}

conda kubernetes kubernetes-server=1.34 kubernetes-client=1.34 etcd
conda helm kubernetes-helm=3
conda coredns coredns
conda minio minio-server minio-client
conda prometheus prometheus=2 # Debian's cannot discover pods

[ ! -e "$runtime.installed" ] || exit 0
packages=(containerd runc containernetworking-plugins busybox-static libseccomp2
  nftables libnftables1 libnftnl11 libmnl0 libjansson4 libxtables12 libgmp10 libedit2 libbsd0 libmd0)
rm -rf "$runtime"
mkdir -p "$runtime"/{bin,packages}
cd "$runtime/packages"
apt-get -qq -o APT::Sandbox::User=root download "${packages[@]}" >/dev/null 2>&1 ||
  unfit "needs containerd and nftables from Debian 12, which apt-get cannot download: run apt-get update"
for package in *.deb; do dpkg -x "$package" ../root; done
cd "$runtime"
rm -r packages
for name in containerd containerd-shim-runc-v2 ctr; do ln -s "../root/usr/bin/$name" bin/; done
for name in runc nft; do
  printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" exec "%s" "$@"\n' \
    "$runtime/root/usr/lib/$(uname -m)-linux-gnu" "$runtime/root/usr/sbin/$name" >"bin/$name"
  chmod +x "bin/$name"
done
touch "$runtime.installed"
