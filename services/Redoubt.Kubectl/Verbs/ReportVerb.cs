using System.CommandLine;
using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Kubectl.Api;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt report</c>: packs a cluster's objects, events and logs for a bug report.</summary>
internal static class ReportVerb
{
    private static readonly string[] Kinds =
        ["pods", "pvc", "services", "endpoints", "configmaps", "poddisruptionbudgets", "networkpolicies"];

    public static Listing Create()
    {
        var file = new Argument<string?>("FILE") { Description = "Default: NAME-report.tar.gz.", Arity = ArgumentArity.ZeroOrOne };
        var verb = new Verb("report", "Pack what a bug report needs, without Secrets.", "shop shop.tar.gz", file).Explain(
            """
            Writes the cluster's objects, events and logs to FILE. What cannot be read is replaced by the error.
            At --timeout, what has been collected is written.
            """,
            timeout: "10m");
        verb.Runs<KubernetesCall>(call => RunAsync(call, call.Value(file)));
        return new Listing(Listing.Tools, "Pack what a bug report needs", verb);
    }

    private static async Task RunAsync(KubernetesCall call, string? file)
    {
        string name = (await call.ClusterAsync()).Name();
        file ??= $"{name}-report.tar.gz";
        var parts = await PartsAsync(await call.ApiAsync(), name);
        await using (var archive = new TarWriter(new GZipStream(Create(file), CompressionLevel.Optimal)))
        {
            foreach (var (part, ns, arguments) in parts)
            {
                var kubectl = ns is null ? call.Kubectl : call.Kubectl with { Namespace = ns };
                var result = await kubectl.CaptureAsync(arguments, call.Deadline);
                using var text = new MemoryStream(Encoding.UTF8.GetBytes(result.Output + (result.ExitCode == 0 ? "" : result.Errors)));
                await archive.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, $"{name}-report/{part}") { DataStream = text });
            }
        }

        Console.WriteLine(
            $"{file} has descriptions, events and logs, and no Secret. Logs hold statements that failed: look before you send it");
    }

    private static FileStream Create(string file)
    {
        try
        {
            return File.Create(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException($"{file} cannot be written ({e.Message.TrimEnd('.')})", "name another file.");
        }
    }

    /// <summary>Each file of the report, with the kubectl command that prints it. A null namespace means the cluster's.</summary>
    private static async Task<List<(string File, string? Namespace, string[] Arguments)>> PartsAsync(ClusterApi api, string name) =>
    [
        ("version.txt", null, ["version"]),
        ("describe.txt", null, ["describe", "dbc", name]),
        ("cluster.yaml", null, ["get", "dbc", name, "-o", "yaml"]),
        .. Kinds.Select(k => ($"{k}.yaml", (string?)null, new[] { "get", k, "--selector", ClusterApi.Selector(name), "-o", "yaml" })),
        ("snapshots.yaml", null, ["get", "dbsnap,dbsched", "-o", "yaml"]),
        ("poolclaims.yaml", null, ["get", "poolclaims", "--selector", ClusterApi.Selector(name), "-o", "yaml"]),
        ("branches.txt", null, ["get", "dbb", "-o", "wide"]),
        ("streams.yaml", null, ["get", "dbstream", "-o", "yaml"]),
        ("stream-pods.yaml", null, ["get", "pods", "--selector", ClusterApi.StreamSelector(name), "-o", "yaml"]),
        ("events.txt", null, ["get", "events", "--sort-by=.lastTimestamp"]),
        ("nodes.txt", null, ["get", "nodes", "-o", "wide"]),
        .. await LogsAsync(api.PodsAsync(name), ""),
        .. await LogsAsync(api.StreamPodsAsync(name), "", "--all-containers", "--prefix"),
        .. await LogsAsync(api.OperatorPodsAsync(), "operator-"),
    ];

    private static async Task<IEnumerable<(string, string?, string[])>> LogsAsync(
        Task<IList<V1Pod>> pods, string prefix, params string[] more)
    {
        try
        {
            return (await pods).Select(
                p => ($"{prefix}{p.Name()}.log", (string?)p.Namespace(), (string[])["logs", p.Name(), "--tail=5000", .. more]));
        }
        catch (ApiException e) when (e.Status is not null)
        {
            // Not everybody may look into the operator's namespace.
            await Console.Error.WriteLineAsync($"Some logs are left out. {e.Message}");
            return [];
        }
    }
}
