using Redoubt.Processes;

namespace Redoubt.Compute.Configuration;

/// <summary>
/// The role of a process as a file says it: in Kubernetes the label of its pod, which outlives the process and is changed when a replica becomes the primary.
/// Nothing but the very word makes a primary: that fences the one before.
/// </summary>
public static class RoleFile
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(50);

    /// <summary>A file may be a link out of its folder.</summary>
    private static readonly TimeSpan WatchedPeriod = TimeSpan.FromSeconds(1);

    /// <summary>Null when the file says neither, or cannot be read now.</summary>
    /// <param name="path">The file.</param>
    /// <param name="followPath">A file that says <c>yes</c> while there is no primary, but a replica that follows an archive in its place; null: there is a primary.</param>
    public static bool? IsReplica(string path, string? followPath)
    {
        try
        {
            return File.ReadAllText(path).Trim() switch { "replica" => true, "compute" => Follows(followPath), _ => null };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // it is being swapped
        }
    }

    /// <summary>Whether the process follows an archive in place of the primary.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The file cannot be read.</exception>
    public static bool Follows(string? followPath) => followPath is not null && File.ReadAllText(followPath).Trim() == "yes";

    /// <summary>Completes when the file makes a replica the primary.</summary>
    public static async Task WhenPrimaryAsync(string path, string? followPath, CancellationToken cancellationToken)
    {
        using var changes = new FolderChanges(followPath is null ? [path] : [path, followPath]);
        for (var changed = changes.Next; IsReplica(path, followPath) is not false; changed = changes.Next)
        {
            var pause = Cadence.WaitAsync(changes.IsBlind ? Period : WatchedPeriod, cancellationToken);
            await Task.WhenAny(changed, pause).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }
}
