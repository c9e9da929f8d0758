using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Operator.Tests.Chart;

namespace Redoubt.Operator.Tests.Health;

/// <summary>How Flux and Argo CD judge an object.</summary>
internal static class GitOpsTools
{
    private static readonly JsonNode Scripts =
        YamlText.ReadAll(File.ReadAllText(Repository.PathOf("charts", "redoubt", "argocd", "health.yaml"))).Single()["data"]!;

    /// <summary>The rules of kstatus for a custom resource, in its order (fluxcd/cli-utils, pkg/kstatus/status).</summary>
    public static string Flux(JsonObject value)
    {
        var holding = value.Objects("status", "conditions").Where(c => c.Text("status") == "True").Select(c => c.Text("type"));
        return value.At("metadata", "deletionTimestamp") is not null ? "Terminating"
            : value.Integer("status", "observedGeneration") is { } seen && seen != value.Integer("metadata", "generation") ? "InProgress"
            : holding.FirstOrDefault(type => type is "Reconciling" or "Stalled") is { } type ? type == "Stalled" ? "Failed" : "InProgress"
            : value.Objects("status", "conditions").Any(c => c.Text("type") == "Ready" && c.Text("status") != "True") ? "InProgress"
            : "Current";
    }

    /// <summary>Runs the chart's script for the kind in Lua 5.1, with no more of the standard library than Argo CD opens.</summary>
    public static async Task<string> ArgoAsync(JsonObject value)
    {
        string? lua = CondaForge.OnPath("lua5.1");
        Assert.SkipWhen(lua is null, "Lua 5.1 is not installed: apt-get install lua5.1");
        string script = (string)Scripts[$"resource.customizations.health.redoubt.dev_{value.Text("kind")}"]!;
        string program = $$"""
            local check = assert(loadstring({{Literal(script)}}))
            setfenv(check, {obj = {{Literal(value)}}, ipairs = ipairs, pairs = pairs, table = table})
            getmetatable("").__index = nil
            local health = check()
            assert(type(health.message) == "string", "no message")
            io.write(health.status)
            """;
        var (exitCode, output, errors) = await Tools.RunAsync(lua, Repository.Root, program, "-");
        Assert.True(exitCode == 0 && errors.Length == 0, errors);
        return output;
    }

    private static string Literal(JsonNode? node) => node switch
    {
        null => "nil",
        JsonObject fields => $"{{{string.Join(',', fields.Select(f => $"[{Literal(f.Key)}]={Literal(f.Value)}"))}}}",
        JsonArray items => $"{{{string.Join(',', items.Select(Literal))}}}",
        _ when node.GetValueKind() == JsonValueKind.String => $"\"{string.Concat(Encoding.UTF8.GetBytes((string)node!).Select(Escape))}\"",
        _ => node.ToJsonString(),
    };

    private static string Escape(byte value) => "\\" + value.ToString("D3", CultureInfo.InvariantCulture);
}
