using k8s.Models;

namespace Redoubt.EndToEnd.Network;

/// <summary>Translates NetworkPolicies into the two nftables chains of a node that tests/kubernetes/policies.sh leaves empty.</summary>
internal static class NodeRules
{
    public static string Script(string node, IReadOnlyList<Endpoint> endpoints, IReadOnlyCollection<V1NetworkPolicy> policies) =>
        string.Join('\n', [.. Chain(node, endpoints, policies, ingress: true), .. Chain(node, endpoints, policies, ingress: false), ""]);

    private static IEnumerable<string> Chain(
        string node, IReadOnlyList<Endpoint> endpoints, IReadOnlyCollection<V1NetworkPolicy> policies, bool ingress)
    {
        var (chain, near, far) = ingress ? ("to_pods", "ip daddr", "ip saddr") : ("from_pods", "ip saddr", "ip daddr");
        List<string> admitted = [], isolated = [];
        foreach (var local in endpoints.Where(e => e.Pod.Spec.NodeName == node))
        {
            if (PolicyRule.Of(policies, local.Pod, ingress) is { } rules)
            {
                var matches = rules.SelectMany(rule => Matches(rule, endpoints, far, ingress ? local.Pod : null));
                admitted.AddRange(matches.Select(match => $"{near} {local.Address} {match} return"));
                isolated.Add($"{near} {local.Address} goto refuse");
            }
        }

        // Refusals come last: after a node's restart, the status of two pods can have the same address for a while.
        return admitted.Concat(isolated).Select(rule => $"add rule ip policies {chain} {rule}").Prepend($"flush chain ip policies {chain}");
    }

    /// <summary>What a rule admits. Without a destination it is an egress rule, whose peers are the destinations.</summary>
    private static IEnumerable<string> Matches(PolicyRule rule, IReadOnlyList<Endpoint> endpoints, string far, V1Pod? destination)
    {
        // The test cluster has only IPv4.
        var blocks = rule.Peers.Select(p => p.IpBlock).Where(block => block?.Cidr.Contains('.', StringComparison.Ordinal) == true)
            .Select(block => $"{far} {block.Cidr}" + string.Concat(block.Except?.Select(cidr => $" {far} != {cidr}") ?? []));
        var byAddress = (rule.Peers.Count == 0 ? [""] : blocks).SelectMany(_ => Ports(destination), (block, ports) => $"{block} {ports}");
        if (rule.Peers.Count == 0 && destination is not null)
        {
            return byAddress;
        }

        return byAddress.Concat(
            from peer in endpoints
            where rule.Covers(peer)
            from ports in Ports(destination ?? peer.Pod)
            group peer.Address by ports into peers
            select $"{far} {{ {string.Join(", ", peers.Distinct())} }} {peers.Key}");

        IEnumerable<string> Ports(V1Pod? pod) => rule.Ports.Count == 0
            ? [""]
            : rule.Ranges(pod).Select(r => $"{r.Protocol.ToLowerInvariant()} dport {r.First}{(r.Last > r.First ? $"-{r.Last}" : "")}");
    }
}
