namespace Redoubt.Tools.Bench.Layouts;

/// <summary>What <c>bench layout</c> takes beyond <see cref="BenchOptions"/>.</summary>
/// <param name="Parts">Of <see cref="AllParts"/>.</param>
/// <param name="Shards">One side with three page copies for each of these numbers of shards.</param>
/// <param name="Rounds">Turns of each side for each row.</param>
/// <param name="DiskMiB">Size of each copy's disk in the part <see cref="Capacity"/>.</param>
internal sealed record LayoutBenchOptions(string[] Parts, int[] Shards, int Rounds, int DiskMiB)
{
    /// <summary>The values of <c>--part</c>.</summary>
    public const string Load = "load", Rebuild = "rebuild", Update = "update", Commit = "commit", Capacity = "capacity";

    /// <summary>In the order in which they run.</summary>
    public static string[] AllParts => [Load, Rebuild, Update, Commit, Capacity];

    /// <summary>True when one of the parts is wanted.</summary>
    public bool Has(params string[] parts) => parts.Any(Parts.Contains);
}
