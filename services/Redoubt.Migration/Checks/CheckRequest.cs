using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Checks;

/// <summary>The servers and options for a <see cref="Preflight"/> check.</summary>
/// <param name="Source">Where the rows come from. In an export that is Redoubt.</param>
/// <param name="Target">Where they go. Null when it does not run yet: the report then says what was not checked.</param>
public sealed record CheckRequest(Server Source, Server? Target)
{
    /// <summary>The major version that a target which does not run yet will have.</summary>
    public int TargetMajor { get; init; } = 17;

    /// <summary>The databases to check; empty: all.</summary>
    public IReadOnlyList<string> Databases { get; init; } = [];

    /// <summary>The target is another server, whose other databases may hold data.</summary>
    public bool Export { get; init; }

    /// <summary>A start would give the cluster the limits of <see cref="Control.Imports.ImportParameters"/>.</summary>
    public bool RaisesLimits { get; init; }

    /// <summary>The copy is under way, so the target is not empty and the slots are taken. For the check before a cutover.</summary>
    public bool Started { get; init; }
}
