namespace Redoubt.Tools.Bench.Sizes;

/// <summary>The options of <c>bench size</c>, beside <see cref="BenchOptions.MiB"/>.</summary>
/// <param name="Parts">Some of <see cref="SizeBench.Parts"/>.</param>
/// <param name="Tables">Numbers of tables.</param>
/// <param name="ArchiveMiB">Sizes of the database that is read from an archive.</param>
/// <param name="DenseMiB">Size of the table that is dropped, and of the one that is read from an archive.</param>
/// <param name="HotSeconds">Duration of the updates to a hot hundredth.</param>
internal sealed record SizeBenchOptions(
    IReadOnlyList<string> Parts, IReadOnlyList<int> Tables, IReadOnlyList<int> ArchiveMiB, int DenseMiB, int HotSeconds);
