namespace Redoubt.Control.Branches;

/// <summary>Where the backups of branches are in a cluster's object store (docs/decisions/0186).</summary>
public static class BranchArchive
{
    /// <summary>The folder with a subfolder for each branch. It is no UUID, so no listing takes it for a volume of the cluster.</summary>
    public const string Folder = "branches";

    /// <summary>The URL under which the volumes of a branch are archived, as those of a cluster are under its own.</summary>
    /// <param name="url">The URL of the cluster's archive. What follows a <c>?</c> stays at the end.</param>
    /// <param name="branch">The branch's name; empty for the folder of all.</param>
    public static string UrlOf(string url, string branch)
    {
        int questionMark = url.IndexOf('?', StringComparison.Ordinal);
        int pathEnd = questionMark >= 0 ? questionMark : url.Length;
        return $"{url[..pathEnd].TrimEnd('/')}/{Folder}/{branch}{url[pathEnd..]}";
    }
}
