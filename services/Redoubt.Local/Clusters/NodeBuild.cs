using Redoubt.Local.Toolchain;

namespace Redoubt.Local.Clusters;

/// <summary>What a pool's node is started from. A restart names it, because the pool's supervisor may be of an older build.</summary>
/// <param name="Copy">The <see cref="ProgramCopy"/> that has it; null in a checkout.</param>
internal sealed record NodeBuild(string Program, string DotnetRoot, string? Copy)
{
    /// <summary>That of this process.</summary>
    public static NodeBuild Present() => new(
        RepositoryLayout.Service("Redoubt.Storage"), RepositoryLayout.DotnetRoot, Installation.IsPresent ? Installation.Programs : null);
}
