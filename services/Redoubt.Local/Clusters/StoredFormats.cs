using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Local.Toolchain;

namespace Redoubt.Local.Clusters;

/// <summary>Handles a cluster's folder that another release has written.</summary>
internal static class StoredFormats
{
    /// <summary>Exit status of <c>Redoubt.Storage check-formats</c> for a format that it does not know.</summary>
    private const int UnknownFormat = 4;

    /// <summary>Throws unless the storage program knows the formats of all copies. Nothing is changed.</summary>
    public static async Task RequireKnownAsync(ClusterSpec spec, ClusterPaths paths, CancellationToken cancellation)
    {
        string[] folders = [.. spec.Disks.Select(paths.For(spec).DataOf).Where(Directory.Exists)];
        if (folders.Length == 0)
        {
            return;
        }

        var environment = new Dictionary<string, string> { ["DOTNET_ROOT"] = RepositoryLayout.DotnetRoot };
        string storage = RepositoryLayout.Service("Redoubt.Storage");
        var check = await Tool.RunAsync(storage, ["check-formats", .. folders], environment: environment, cancellation: cancellation);
        if (check.ExitCode == UnknownFormat)
        {
            throw new CliException(check.Output.Trim());
        }
    }

    /// <summary>Deletes the shared secret of release 0a67590, which certificates have replaced.</summary>
    /// <remarks>Only that release wrote a cluster.json without <c>primary</c>. In other clusters, the file is the user's.</remarks>
    public static void RemoveSharedSecret(ClusterPaths paths)
    {
        string secret = Path.Combine(paths.Folder, "secret");
        if (File.Exists(secret) && File.Exists(paths.Spec) && LacksPrimary(paths.Spec))
        {
            File.Delete(secret);
        }
    }

    private static bool LacksPrimary(string file)
    {
        try
        {
            return JsonNode.Parse(File.ReadAllBytes(file)) is JsonObject members && !members.ContainsKey("primary");
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
