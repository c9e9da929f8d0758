namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The pairs of features that were in use at the same time: in one round, or during one operation.</summary>
internal sealed class Crossings
{
    private readonly HashSet<(Feature, Feature)> _pairs = [];

    public void Add(IReadOnlyCollection<Feature> together) =>
        _pairs.UnionWith(together.SelectMany(one => together.Where(other => other != one).Select(other => (one, other))));

    /// <summary>The count, and a line for each feature.</summary>
    public override string ToString()
    {
        var all = Enum.GetValues<Feature>();
        var lines = all.Select(one =>
        {
            var others = all.Where(other => other != one).ToLookup(other => _pairs.Contains((one, other)));
            return others[true].Any()
                ? $"  {one} with: {string.Join(' ', others[true])}; not with: {string.Join(' ', others[false])}"
                : $"  {one} with nothing";
        });
        return string.Join('\n', lines.Prepend($"Crossed {_pairs.Count / 2} of {all.Length * (all.Length - 1) / 2} pairs of features:"));
    }
}
