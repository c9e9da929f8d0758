using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>Additional Services. They exist beside the old ones, so they can have neither their names nor their addresses.</summary>
internal static partial class ServiceMapping
{
    private const int LongestName = 63;

    private static readonly Reason Taken =
        Reason.Unsupported("The old Service holds these addresses. Add them to spec.services when you delete it.");

    public static void Apply(ClusterDraft draft)
    {
        var services = draft.Old["managed.services"];
        services["disabledDefaultServices"].Omit(Reason.Unsupported("The Services -ro and -r always exist, inside Kubernetes only."));
        foreach (var service in services["additional"].Items)
        {
            var template = service["serviceTemplate"];
            service["updateStrategy"].Omit(Reason.Needless("The operator updates its Services in place."));
            Add(draft, template["metadata"].TakeName(), service["selectorType"].Take(), template);
        }
    }

    /// <returns>The name of the new Service.</returns>
    public static string Add(ClusterDraft draft, string oldName, string? selectorType, Field template)
    {
        string name = oldName[..Math.Min(oldName.Length, LongestName - ClusterDraft.Suffix.Length)] + ClusterDraft.Suffix;
        var spec = template["spec"];
        string type = spec["type"].TakeLiteral() ?? "ClusterIP";
        var service = new JsonObject { ["name"] = name };
        service.Put("selectorType", selectorType);
        service.Put("type", type);
        service.Put("labels", MetadataMapping.TakeForOwned(template["metadata.labels"]));
        service.Put("annotations", Annotations(template["metadata.annotations"]));
        if (type != "ClusterIP")
        {
            service.Put("externalTrafficPolicy", spec["externalTrafficPolicy"].Take());
            draft.Notes.Add($"The Service {name} is of type {type}, and gets another address than {oldName}. Check its annotations.");
        }

        if (type == "LoadBalancer")
        {
            service.Put("loadBalancerClass", spec["loadBalancerClass"].Take());
            service.Put("loadBalancerSourceRanges", spec["loadBalancerSourceRanges"].TakeWhole());
        }

        foreach (var port in spec["ports"].Items)
        {
            port["nodePort"].Omit(Taken);
            port.OmitRest(port["port"].Text == "5432"
                ? Reason.Needless("The Services have the port 5432.")
                : Reason.Unsupported("The Services have only the port 5432. For another, write a Service of your own."));
        }

        spec.OmitRest(Reason.Unsupported("spec.services has no such settings. If you need them, write a Service of your own."));
        draft.Spec.Append("services", service);
        return name;
    }

    /// <summary>All others are carried, because one may be what keeps the load balancer private.</summary>
    private static JsonObject Annotations(Field written)
    {
        var annotations = MetadataMapping.TakeForOwned(written);
        foreach (var (key, field) in written.Entries.Where(entry => AddressKey().IsMatch(entry.Key)))
        {
            annotations.Remove(key);
            field.Omit(Taken);
        }

        return annotations;
    }

    [GeneratedRegex(
        @"[-/](hostname|loadBalancerIPs|load-balancer-(name|id|ipv[46]|eip-allocations|private-ipv4-addresses)|pip-name|dns-label-name)$"
        + @"|^(lbipam\.cilium\.io/ips|io\.cilium/lb-ipam-ips|load-balancer\.hetzner\.cloud/name)$")]
    private static partial Regex AddressKey();
}
