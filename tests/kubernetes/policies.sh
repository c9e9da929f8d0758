#!/usr/bin/env bash
# policies.sh NODE: the node's packet filter for NetworkPolicies. The end-to-end suite writes the rules (tests/EndToEnd/Network) to
# policies/NODE.nft, and finds the TCP connections that were dropped in the last minute in policies/NODE.dropped.
set -eu
# shellcheck source=tests/kubernetes/common.sh
. "$(dirname "$0")/common.sh"
[ "$HOSTNAME" = "${1:-}" ] || fail "Only 'kube up' runs this." 2
cd "$state/policies"

load() { nft -f "$1" 2>>"$HOSTNAME.errors"; }

# Both hooks come after a Service's address is translated. What the node itself sends, such as a probe, passes neither of them.
load - <<END
table ip policies {
  set dropped { type ipv4_addr . ipv4_addr . inet_service; flags dynamic, timeout; timeout 1m; size 65535; }
  chain refuse { tcp flags & (syn | ack) == syn update @dropped { ip saddr . ip daddr . tcp dport }; drop; }
  chain from_pods { }
  chain to_pods { }
  chain forward { type filter hook forward priority 10; ct state established,related accept; jump from_pods; jump to_pods; }
  chain input { type filter hook input priority 10; ct state established,related accept; jump from_pods; }
}
END

exec 8<> <(:) # never has a line, so that reading it is a sleep without a process
rm -f "$1.loaded"
for ((round = 0; ; round++)); do
  # New rules come as a new file.
  if [ ! "$1.nft" -ef "$1.loaded" ] && ln -f "$1.nft" "$1.loaded" 2>/dev/null; then load "./$1.loaded"; fi
  if ((round % 20 == 0)) && nft -n list set ip policies dropped >"$1.listed" 2>/dev/null; then mv "$1.listed" "$1.dropped"; fi
  read -r -t 0.1 -u 8 || :
done
