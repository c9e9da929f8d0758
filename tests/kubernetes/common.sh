# shellcheck shell=bash disable=SC2034 # the scripts that source this use its variables
# What all scripts of the test cluster share. The addresses exist only in its own network namespaces, which have no route out.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
top=$(cd "$here/../.." && pwd)
home=${REDOUBT_HOME:-$top/.redoubt}
cache=${XDG_CACHE_HOME:-$HOME/.cache}/redoubt
runtime=$cache/container-runtime
images=${REDOUBT_E2E_ROOTFS:-$home/images}
logs=$home/kubernetes-logs
# Short, as it holds sockets, and not below /var or /run, which a node covers with its own.
state=${KUBE_DIR:-/tmp/redoubt-kube}

nodes=(1 2 3) # node-N has the address $net.1N, and pods in 10.244.N.0/24
net=172.30.0
hub=$net.1 # control plane, DNS and clients
services=10.96.0.0/16
controllers=(pids cpu cpuacct cpuset memory devices freezer blkio systemd)
export PATH=$cache/kubernetes/bin:$cache/helm/bin:$cache/coredns/bin:$runtime/bin:$PATH:/usr/sbin:/sbin KUBECONFIG=$state/admin.conf

fail() { echo "$1" >&2; exit "${2:-1}"; }

# soon COMMAND...: repeats it until it succeeds, for about three minutes.
soon() {
  local deadline=$((SECONDS + 180))
  until "$@" >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || fail "Gave up waiting for: $*; see $logs"
    sleep 0.2
  done
}

# keep NAME COMMAND...: runs it again whenever it ends, unless run/NAME.hold exists. run/NAME.flags has further arguments, one a line.
keep() {
  local name=$1 flags
  shift
  while :; do
    while [ -e "$state/run/$name.hold" ]; do sleep 0.2; done
    flags=()
    [ ! -e "$state/run/$name.flags" ] || mapfile -t flags <"$state/run/$name.flags"
    "$@" "${flags[@]}" >>"$logs/$name.log" 2>&1 &
    echo $! >"$state/run/$name.pid"
    # Told to stop while it was starting.
    [ ! -e "$state/run/$name.hold" ] || kill -KILL $!
    wait $! || :
    rm -f "$state/run/$name.pid"
    sleep 0.2
  done &
}

# cgroup CONTROLLER: the cluster's folder in that hierarchy.
cgroup() { awk -v controller="$1" '$1 == controller { print $2 }' "$state/cgroups"; }

# join_cgroup NAME: moves this shell into that child of the cluster's cgroup, in every hierarchy.
join_cgroup() {
  local folder self=$BASHPID
  while read -r _ folder; do
    mkdir -p "$folder/$1"
    echo "$self" >"$folder/$1/cgroup.procs"
  done <"$state/cgroups"
}

# members FOLDER: the processes of a cgroup and of those below it.
members() { find "$1" -name cgroup.procs -exec cat {} + 2>/dev/null || :; }

is_empty() { [ -z "$(members "$1")" ]; }

api_server_is_ready() { kubectl get --raw /readyz --request-timeout 5s >/dev/null 2>&1; }

# proxy NODE ADDRESS: kube-proxy, which is told to leave the machine's conntrack settings alone.
proxy() {
  until api_server_is_ready; do sleep 0.5; done
  exec kube-proxy --kubeconfig kube-proxy.conf --proxy-mode nftables --cluster-cidr 10.244.0.0/16 \
    --hostname-override "$1" --bind-address "$2" \
    --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
}
