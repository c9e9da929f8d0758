using Redoubt.Control.Values;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Local.Up;

/// <summary>The page copies and shards that <c>up</c> asks for. A cluster keeps its layout unless an option or a field names one.</summary>
internal static class DesiredLayout
{
    private const string CopiesField = "spec.storage.pageCopies", ShardsField = "spec.storage.pageShards";

    /// <exception cref="CliException">The volume cannot have that layout.</exception>
    public static ClusterSpec In(ClusterSpec spec, UpRequest request)
    {
        var manifest = request.Manifest;

        // A manifest that has one of the fields names the whole layout, as it does on Kubernetes.
        var (copies, shards) = manifest is not null && (manifest.Has(CopiesField) || manifest.Has(ShardsField))
            ? (manifest.Number(CopiesField), manifest.Number(ShardsField) ?? 1)
            : (spec.PageCopies, spec.PageShards);
        copies = request.PageCopies ?? copies;
        shards = request.PageShards ?? (request.PageCopies >= spec.Copies ? 1 : shards);
        if (request is { PageCopies: null, PageShards: null, Manifest: not null }
            && PageLayoutRules.Fields.Problem(spec.Copies, spec.Groups, copies, shards) is { } problem)
        {
            throw request.Manifest.Refusal(CopiesField, problem);
        }

        return spec with { PageCopies = copies == spec.Copies && copies is 3 or 6 ? null : copies, PageShards = shards };
    }

    /// <summary>Tells the supervisor of a running cluster, which stores the layout.</summary>
    public static async Task ApplyAsync(ClusterSpec before, ClusterSpec spec, ClusterPaths paths, CancellationToken cancellation)
    {
        if (spec.Layout == before.Layout)
        {
            return;
        }

        var request = new ControlRequest("layout", PageCopies: spec.PageCopies, PageShards: spec.PageShards);
        _ = await ControlClient.AskAsync(paths, request, cancellation);
        Console.WriteLine($"It changes to {spec.Layout.Describe()} in the background; ./redoubt status shows how far it is.");
    }
}
