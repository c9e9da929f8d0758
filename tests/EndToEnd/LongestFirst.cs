using Xunit.Sdk;
using Xunit.v3;

namespace Redoubt.EndToEnd;

/// <summary>Starts the longest collections first, so that none of them runs by itself at the end, and the serial phase last.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Longest = [Collections.Standard, Collections.Small, nameof(RestoreInPlaceTests)];

    /// <inheritdoc />
    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
    [
        .. testCollections
            .OrderBy(c => Longest.TakeWhile(name => !c.TestCollectionDisplayName.Contains(name, StringComparison.Ordinal)).Count())
            .ThenBy(c => c.TestCollectionDisplayName == Collections.Alone)
            .ThenBy(c => c.TestCollectionDisplayName, StringComparer.Ordinal),
    ];
}
