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
export PATH=$cache/kubernetes/bin:$cache/helm/bin:$cache/coredns/bin:$runtime/bin:$PATH:/usr/sbin:/sbin KUBECONFIG=$state/admin.conf
# shellcheck source=tests/kubernetes/cgroup.sh
. "$here/cgroup.sh"

fail() { echo "$1" >&2; exit "${2:-1}"; }

# unfit 'needs THIS: do THAT': this machine cannot run the cluster. The end-to-end suite skips its tests with that line.
unfit() { fail "The test cluster $1, or set KUBECONFIG to run on another cluster." 3; }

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

# image_archive SCRATCH FOLDER NAME...: writes FOLDER/rootfs as an image of one layer, as docker save does.
# FOLDER/config.json is its configuration.
image_archive() {
  local names
  printf -v names '"%s",' "${@:3}"
  tar -C "$2/rootfs" -cf "$1/layer.tar" .
  printf '{"architecture":"%s","os":"linux","config":%s,"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
    "$(dpkg --print-architecture)" "$(cat "$2/config.json")" \
    "$(openssl dgst -sha256 -r "$1/layer.tar" | cut -d' ' -f1)" >"$1/config.json"
  printf '[{"Config":"config.json","RepoTags":[%s],"Layers":["layer.tar"]}]' "${names%,}" >"$1/manifest.json"
  tar -C "$1" -c manifest.json config.json layer.tar
}

api_server_is_ready() { kubectl get --raw /readyz --request-timeout 5s >/dev/null 2>&1; }

# proxy NODE ADDRESS: kube-proxy, which is told to leave the machine's conntrack settings alone.
proxy() {
  until api_server_is_ready; do sleep 0.5; done
  exec kube-proxy --kubeconfig kube-proxy.conf --proxy-mode nftables --cluster-cidr 10.244.0.0/16 \
    --hostname-override "$1" --bind-address "$2" \
    --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
}
