#!/usr/bin/env bash
# Process 1 of the hub: the bridge, the control plane, DNS, and the nodes below it. When it ends, the kernel ends them all.
# shellcheck disable=SC2317 # functions are called through keep
set -eu
# shellcheck source=tests/kubernetes/common.sh
. "$(dirname "$0")/common.sh"
[ $$ = 1 ] || fail "Only 'kube up' runs this." 2

mount -t tmpfs tmpfs /run
ip link set lo up
ip link add br0 address 02:00:00:00:00:01 type bridge
ip address add "$hub/24" dev br0
ip link set br0 up
ip route add "$services" dev br0
# The bridge is a switch: the hub's own Service rules are not for what passes through it.
echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables
cd "$state"
export GOGC=200

# neighbours N DEVICE IP...: routes to the pods of all nodes but N. Hardware addresses are fixed, so that a node that is cut off is silent:
# with ARP its peers would hear "no route to host" after three seconds.
neighbours() {
  local n
  for n in "${nodes[@]}"; do
    [ "$n" != "$1" ] || continue
    "${@:3}" neighbour replace "$net.1$n" lladdr "02:00:00:00:00:1$n" dev "$2" nud permanent
    "${@:3}" route replace "10.244.$n.0/24" via "$net.1$n"
  done
}

# boot N: with a new network, as after a loss of power. The folder node-N is its disk.
boot() {
  local node=node-$1
  ip link delete "$node" 2>/dev/null || :
  ip netns delete "$node" 2>/dev/null || :
  ip netns add "$node"
  ip link add "$node" type veth peer name eth0 address "02:00:00:00:00:1$1" netns "$node"
  ip link set "$node" master br0 up
  ip -n "$node" link set lo up
  ip -n "$node" address add "$net.1$1/24" dev eth0
  ip -n "$node" link set eth0 up
  ip -n "$node" route add "$services" dev eth0
  ip -n "$node" neighbour replace "$hub" lladdr 02:00:00:00:00:01 dev eth0 nud permanent
  neighbours "$1" eth0 ip -n "$node"
  neighbours 0 br0 ip
  if [ ! -d "$node/lib/containerd" ]; then
    mkdir -p "$node"/{lib,log,cni,volumes}
    link_images images "$node/lib/containerd"
  fi
  cgroup_boot "$node" nsenter "--net=/run/netns/$node" \
    unshare --mount --pid --uts --ipc --fork --mount-proc --kill-child "$here/node.sh" "$1"
}

# link_images FROM TO: a copy of containerd's store in which only the databases are files of their own.
link_images() {
  local database
  rm -rf "$2.new"
  cp -al "$1" "$2.new" 2>/dev/null || { rm -rf "$2.new" && cp -a "$1" "$2.new"; }
  for database in "$1"/*/*.db; do cp --remove-destination "$database" "$2.new/${database#"$1"/}"; done
  mv "$2.new" "$2"
}

# It gives up its Lease later than by default, so that a busy machine does not restart it, but before it would call the nodes lost.
# It is the only one, and need not wait for the Lease of its last run.
controller_manager() {
  until api_server_is_ready && kubectl -n kube-system delete lease kube-controller-manager --ignore-not-found; do sleep 0.5; done
  exec kube-controller-manager --kubeconfig kube-controller-manager.conf --secure-port 0 --kube-api-qps 200 --kube-api-burst 400 \
    --leader-elect-lease-duration 35s --leader-elect-renew-deadline 30s --leader-elect-retry-period 4s \
    --flex-volume-plugin-dir "$state/volume-plugins" \
    --use-service-account-credentials --service-account-private-key-file accounts.key --root-ca-file ca.crt "$@"
}

link_images "$images/containerd" images
keep etcd etcd --data-dir etcd --unsafe-no-fsync --logger zap
# OwnerReferencesPermissionEnforcement is on as on OpenShift; elsewhere it is off by default.
keep kube-apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$hub" --service-cluster-ip-range "$services" \
  --tls-cert-file server.crt --tls-private-key-file server.key --client-ca-file ca.crt --token-auth-file tokens.csv \
  --authorization-mode Node,RBAC --enable-admission-plugins NodeRestriction,OwnerReferencesPermissionEnforcement \
  --service-account-issuer https://kubernetes.default.svc.cluster.local \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
  --kubelet-client-certificate to-kubelets.crt --kubelet-client-key to-kubelets.key --kubelet-preferred-address-types InternalIP

until api_server_is_ready; do sleep 0.5; done
for n in "${nodes[@]}"; do keep "node-$n" boot "$n"; done
keep kube-controller-manager controller_manager
keep kube-scheduler kube-scheduler --kubeconfig kube-scheduler.conf --leader-elect=false --secure-port 0
cat >Corefile <<END
.:53 {
  bind $hub
  errors
  kubernetes cluster.local in-addr.arpa {
    kubeconfig admin.conf kube
  }
}
END
keep coredns coredns -conf Corefile
# Clients in the hub reach Services as pods do. kube-proxy waits for a Node of the name that it is given.
until kubectl get node node-1 >/dev/null 2>&1; do sleep 0.5; done
keep kube-proxy proxy node-1 "$hub"
wait
