using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s.Models;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>Fixes credential Secrets restored into another namespace. They would lead to the original, which accepts them.</summary>
internal static class RestoredHosts
{
    /// <summary>Points the Secrets at their own namespace, for as long as no plan writes them as a whole.</summary>
    public static IEnumerable<PlanStep> Correct(IEnumerable<V1Secret> secrets)
    {
        foreach (var secret in secrets)
        {
            var texts = (secret.Data?.AsEnumerable() ?? []).Where(each => each.Key is "host" or "uri" or "jdbc-uri" or "username")
                .ToDictionary(each => each.Key, each => Encoding.UTF8.GetString(each.Value));
            if (texts.GetValueOrDefault("host")?.Split('.') is [.., var service, var ns, "svc"] && ns != secret.Namespace())
            {
                // At a shared gateway, a branch's user name ends with the cluster and its namespace too.
                string cluster = Regex.Escape(service[..Math.Max(0, service.LastIndexOf('-'))]);
                string old = $@"(?<=\.{cluster}\.){Regex.Escape(ns)}(?=$|[:@&])|(?<={Regex.Escape(service)}\.){Regex.Escape(ns)}(?=\.svc)";
                var values = new JsonObject(texts.Select(
                    each => KeyValuePair.Create(each.Key, (JsonNode?)Regex.Replace(each.Value, old, secret.Namespace()))));
                yield return new PlanStep.Patch(
                    ResourceType.Secrets, ObjectKey.Of(secret), new() { ["stringData"] = values }, $"it led to namespace {ns}");
            }
        }
    }
}
