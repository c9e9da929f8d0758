using Redoubt.Local.Toolchain;

namespace Redoubt.Local.Clusters;

/// <summary>The build that a pool's node starts from. A restart names it, because the pool's supervisor may be older.</summary>
/// <param name="Copy">The <see cref="ProgramCopy"/> that has it; null in a checkout.</param>
internal sealed record NodeBuild(string Program, string DotnetRoot, string? Copy)
{
    /// <summary>The build of this process.</summary>
    public static NodeBuild Present() => new(
        RepositoryLayout.Service("Redoubt.Storage"), RepositoryLayout.DotnetRoot, Installation.IsPresent ? Installation.Programs : null);
}
