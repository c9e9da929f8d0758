namespace Redoubt.Control.Branches;

/// <summary>Where the backups of branches are in a cluster's object store (docs/decisions/0186).</summary>
public static class BranchArchive
{
    /// <summary>Has a folder for each name. It is no UUID, so no listing takes it for one of the cluster's volumes.</summary>
    public const string Folder = "branches";

    /// <summary>The URL under which the volumes of a branch are archived, as those of a cluster are under its own.</summary>
    /// <param name="url">The cluster's. What follows a <c>?</c> stays at the end.</param>
    /// <param name="branch">The branch's name; empty for the folder of all.</param>
    public static string UrlOf(string url, string branch)
    {
        int access = url.IndexOf('?', StringComparison.Ordinal) is >= 0 and var at ? at : url.Length;
        return $"{url[..access].TrimEnd('/')}/{Folder}/{branch}{url[access..]}";
    }
}
