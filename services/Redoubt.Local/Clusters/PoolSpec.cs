namespace Redoubt.Local.Clusters;

/// <summary>A local storage pool's <c>pool.json</c>.</summary>
/// <param name="Id">Its certificates and its nodes' disks have it.</param>
/// <param name="Overcommit">The quotas on a node may add up to so many times its disk.</param>
/// <param name="Nodes">Removed ones stay listed, so no name is used twice.</param>
internal sealed record PoolSpec(int Format, string Name, Guid Id, int Overcommit, IReadOnlyList<PoolNodeSpec> Nodes)
{
    public const int CurrentFormat = 1;

    /// <summary>The only folder in which it runs; null until its first start.</summary>
    public string? Folder { get; init; }

    /// <summary>The nodes that have a process.</summary>
    internal IEnumerable<PoolNodeSpec> Present => Nodes.Where(node => !node.IsRemoved);

    public PoolNodeSpec Node(string name) => Nodes.FirstOrDefault(node => node.Name == name) ?? throw CliException.Usage(
        $"The storage pool {Name} has no node {Control.Values.UserText.Quote(name)}; it has "
        + $"{string.Join(", ", Present.Select(node => node.Name))}.");

    public PoolSpec With(PoolNodeSpec changed) =>
        this with { Nodes = [.. Nodes.Select(node => node.Name == changed.Name ? changed : node)] };
}
