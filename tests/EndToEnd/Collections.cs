namespace Redoubt.EndToEnd;

/// <summary>
/// Which test classes may run side by side. A class in no collection runs beside others, which may kill the operator at any time.
/// </summary>
public static class Collections
{
    /// <summary>Users of <see cref="InstalledFixture.StandardAsync"/>: one at a time, beside classes with their own databases.</summary>
    public const string Standard = "standard";

    /// <summary>Users of <see cref="SmallFixture"/>: one at a time, beside other classes.</summary>
    public const string Small = "small";

    /// <summary>
    /// Tests in which a late probe of a healthy pod fails a client: one at a time, before <see cref="Alone"/> lets other suites start.
    /// </summary>
    public const string Timed = "timed";

    /// <summary>Faults of nodes or of the control plane, changes of the chart, and measurements: one at a time, after all others.</summary>
    public const string Alone = "alone";

    /// <summary>Defines <see cref="Small"/> for xUnit.</summary>
    [CollectionDefinition(Small)]
    public sealed class SmallDefinition : ICollectionFixture<SmallFixture>;

    /// <summary>Defines <see cref="Timed"/> for xUnit.</summary>
    [CollectionDefinition(Timed, DisableParallelization = true)]
    public sealed class TimedDefinition;

    /// <summary>Defines <see cref="Alone"/> for xUnit.</summary>
    [CollectionDefinition(Alone, DisableParallelization = true)]
    public sealed class AloneDefinition : ICollectionFixture<SerialPhase>;
}
