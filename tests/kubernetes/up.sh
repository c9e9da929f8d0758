#!/usr/bin/env bash
# Starts the control plane and the nodes, and ends when they are ready.
set -euo pipefail
# shellcheck source=tests/kubernetes/common.sh
. "$(dirname "$0")/common.sh"

[ ! -e "$state" ] || fail "$state exists: end that cluster with 'kube down', or name another folder in KUBE_DIR."
"$here/install.sh"
"$here/images.sh"
rm -rf "$logs"
mkdir -m 700 "$state"
mkdir -p "$state"/{run,policies} "$logs"
cd "$state"
for n in "${nodes[@]}"; do touch "policies/node-$n".{nft,dropped}; done
began=$SECONDS

cgroup_plan "redoubt-kube-$$" >cgroups
trap '"$here/kube" down' EXIT
if [ -n "${KUBE_OWNER:-}" ]; then
  # In a session of its own and nobody's child, so that it outlives whatever kills the owner and its descendants.
  setsid --fork "$here/kube" follow "$KUBE_OWNER" >"$logs/follow.log" 2>&1 </dev/null
fi
cgroup_create
# The weight of four processes for the whole cluster: with less, probes fail on a busy machine. The control plane has twice a node's.
cgroup_weigh . "${KUBE_CPU_SHARES:-4096}"
cgroup_weigh hub 2048

key() { openssl ecparam -name prime256v1 -genkey -noout -out "$1.key"; }

sign() { # sign FILE SUBJECT EXTENSION
  key "$1"
  openssl req -x509 -key "$1.key" -CA ca.crt -CAkey ca.key -days 365 -subj "$2" -addext basicConstraints=CA:FALSE -addext "$3" -out "$1.crt"
}

user() { # user FILE NAME [GROUP]
  local token
  token=$(openssl rand -hex 24)
  echo "$token,$2,$2${3:+,$3}" >>tokens.csv
  (umask 077 && cat >"$1.conf") <<END
apiVersion: v1
kind: Config
current-context: kube
contexts: [{name: kube, context: {cluster: kube, user: $1}}]
users: [{name: $1, user: {token: "$token"}}]
clusters: [{name: kube, cluster: {server: "https://$hub:6443", certificate-authority-data: $(base64 -w0 ca.crt)}}]
END
}

key ca
openssl req -x509 -key ca.key -days 365 -subj /CN=kube-ca -out ca.crt
key accounts
sign server /CN=kube-apiserver "subjectAltName=IP:$hub,IP:10.96.0.1,DNS:kubernetes.default.svc,DNS:kubernetes.default.svc.cluster.local"
sign to-kubelets /O=system:masters/CN=kube-apiserver extendedKeyUsage=clientAuth
for name in kube-controller-manager kube-scheduler kube-proxy; do user "$name" "system:$name"; done
for n in "${nodes[@]}"; do user "node-$n" "system:node:node-$n" system:nodes; done
user admin admin system:masters

(
  cgroup_join hub
  echo "$BASHPID" >hub.pid
  exec setsid env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME="$state" KUBE_DIR="$state" XDG_CACHE_HOME="${cache%/*}" \
    REDOUBT_HOME="$home" REDOUBT_E2E_ROOTFS="$images" unshare --mount --pid --net --fork --mount-proc --kill-child "$here/hub.sh"
) >"$logs/hub.log" 2>&1 </dev/null &

kubectl() { "$here/kube" run kubectl "$@"; }

soon test -e run/kube-proxy.pid
kubectl create -f - >/dev/null <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: redoubt.test/folders
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: limited}
provisioner: redoubt.test/folders
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
END
# The end-to-end suite provisions volumes as they are claimed. Without it, each node has some that are ready-made.
for n in "${nodes[@]}"; do
  for i in $(seq "${KUBE_VOLUMES:-12}"); do
    mkdir -p "node-$n/volumes/$i"
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: node-$n-$i}
spec:
  storageClassName: local
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $state/node-$n/volumes/$i}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node-$n]}]}]}}
END
  done
done >volumes.yaml
[ ! -s volumes.yaml ] || kubectl create -f volumes.yaml >/dev/null
soon kubectl wait --for=condition=Ready "${nodes[@]/#/node/node-}" --timeout=10s
soon kubectl get serviceaccount default
trap - EXIT
echo "Kubernetes is ready after $((SECONDS - began)) s"
