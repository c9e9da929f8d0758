#!/usr/bin/env bash
# node.sh N: process 1 of a node, with containerd, kubelet and kube-proxy in namespaces of their own.
set -eu
# shellcheck source=tests/kubernetes/common.sh
. "$(dirname "$0")/common.sh"
[ $$ = 1 ] || fail "Only 'kube up' runs this." 2

n=$1 node=node-$1
disk=$state/$node
zones=(a b c)
echo "$node" >/proc/sys/kernel/hostname
umount -l /run
mount -t tmpfs tmpfs /run
mount --bind "$disk/lib" /var/lib
mount --bind "$disk/log" /var/log
mount -t sysfs sysfs /sys
cgroup_mount
# The kubelet sets these for the whole machine unless they have its values, so it is shown files that have.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run)
  echo "${setting#*=}" >"$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --make-rshared /
echo 1 >/proc/sys/net/ipv4/ip_forward

cat >"$disk/containerd.toml" <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
grpc.address = "$disk/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  cni = {bin_dir = "$runtime/root/usr/lib/cni", conf_dir = "$disk/cni"}
END
cat >"$disk/cni/pods.conflist" <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "dataDir": "/run/ipam", "ranges": [[{"subnet": "10.244.$n.0/24"}]]}}]}
END
cat >"$disk/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: $state/ca.crt}}
containerRuntimeEndpoint: unix://$disk/containerd.sock
clusterDNS: [$hub]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: /var/lib/volume-plugins
makeIPTablesUtilChains: false
failSwapOn: false
evictionHard: {memory.available: 100Mi}
imageGCHighThresholdPercent: 100
# Shorter than the defaults of one minute, one minute, and up to five: tests wait for these.
syncFrequency: 10s
volumeStatsAggPeriod: 10s
featureGates: {KubeletCrashLoopBackOffMax: true}
crashLoopBackOff: {maxContainerRestartPeriod: 2s}
END

cd "$state"
keep "$node-policies" "$here/policies.sh" "$node"
keep "$node-containerd" containerd --config "$disk/containerd.toml"
until ctr -a "$disk/containerd.sock" version >/dev/null 2>&1; do sleep 0.2; done
keep "$node-kubelet" kubelet --config "$disk/kubelet.yaml" --kubeconfig "$node.conf" --node-ip "$net.1$n" \
  --node-labels "topology.kubernetes.io/zone=${zones[n - 1]}"
keep "$node-proxy" proxy "$node" "$net.1$n"
wait
