using System.Globalization;
using System.Net;
using k8s.Models;

namespace Redoubt.EndToEnd.Network;

/// <summary>An ingress or egress rule of a NetworkPolicy. An empty list of peers or ports means all of them.</summary>
internal sealed record PolicyRule(string Namespace, IList<V1NetworkPolicyPeer> Peers, IList<V1NetworkPolicyPort> Ports)
{
    /// <summary>The rules for one direction of a pod, which add up; null when no policy isolates it.</summary>
    public static List<PolicyRule>? Of(IEnumerable<V1NetworkPolicy> policies, V1Pod pod, bool ingress)
    {
        var specs = policies.Where(p => p.Namespace() == pod.Namespace()).Select(p => p.Spec)
            .Where(s => s.PolicyTypes.Contains(ingress ? "Ingress" : "Egress") && Selects(s.PodSelector, pod.Labels())).ToList();
        var rules = ingress
            ? specs.SelectMany(s => s.Ingress ?? []).Select(r => new PolicyRule(pod.Namespace(), r.FromProperty ?? [], r.Ports ?? []))
            : specs.SelectMany(s => s.Egress ?? []).Select(r => new PolicyRule(pod.Namespace(), r.To ?? [], r.Ports ?? []));
        return specs.Count == 0 ? null : [.. rules];
    }

    /// <summary>Whether the policies of both pods admit a TCP connection.</summary>
    public static bool Admit(IReadOnlyCollection<V1NetworkPolicy> policies, Endpoint source, Endpoint destination, int port)
    {
        return Any(Of(policies, source.Pod, ingress: false), destination) && Any(Of(policies, destination.Pod, ingress: true), source);

        bool Any(List<PolicyRule>? rules, Endpoint peer) => rules?.Exists(rule => rule.Covers(peer) && Opens(rule)) ?? true;

        bool Opens(PolicyRule rule) =>
            rule.Ports.Count == 0 || rule.Ranges(destination.Pod).Any(r => r.Protocol == "TCP" && r.First <= port && port <= r.Last);
    }

    public bool Covers(Endpoint other) => Peers.Count == 0 || Peers.Any(peer => peer switch
    {
        { IpBlock: { } block } => Contains(block.Cidr, other) && block.Except?.Any(cidr => Contains(cidr, other)) != true,
        { NamespaceSelector: { } ns } => Selects(ns, other.NamespaceLabels) && Selects(peer.PodSelector, other.Pod.Labels()),
        _ => other.Pod.Namespace() == Namespace && Selects(peer.PodSelector, other.Pod.Labels()),
    });

    /// <summary>The ports as numbers. A name is looked up in the destination, if that is a pod.</summary>
    public IEnumerable<(string Protocol, int First, int Last)> Ranges(V1Pod? destination)
    {
        foreach (var port in Ports)
        {
            if (port.Port?.Value is not { } value)
            {
                yield return (port.Protocol, 0, ushort.MaxValue);
            }
            else if (int.TryParse(value, CultureInfo.InvariantCulture, out int number))
            {
                yield return (port.Protocol, number, port.EndPort ?? number);
            }
            else if (destination?.Spec.Containers.SelectMany(c => c.Ports ?? [])
                .FirstOrDefault(p => p.Name == value && p.Protocol == port.Protocol) is { } named)
            {
                yield return (port.Protocol, named.ContainerPort, named.ContainerPort);
            }
        }
    }

    private static bool Contains(string cidr, Endpoint endpoint) => IPNetwork.Parse(cidr).Contains(IPAddress.Parse(endpoint.Address));

    private static bool Selects(V1LabelSelector? selector, IDictionary<string, string>? labels)
    {
        return selector?.MatchLabels?.All(l => Value(l.Key) == l.Value) != false && selector?.MatchExpressions?.All(Holds) != false;

        string? Value(string key) => labels is not null && labels.TryGetValue(key, out string? value) ? value : null;

        bool Holds(V1LabelSelectorRequirement requirement) => requirement.OperatorProperty switch
        {
            "In" => requirement.Values.Contains(Value(requirement.Key)),
            "NotIn" => !requirement.Values.Contains(Value(requirement.Key)),
            "Exists" => Value(requirement.Key) is not null,
            _ => Value(requirement.Key) is null,
        };
    }
}
