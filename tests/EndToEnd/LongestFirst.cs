using Xunit.Sdk;
using Xunit.v3;

namespace Redoubt.EndToEnd;

/// <summary>Starts <see cref="Collections.Standard"/> first: it takes as long as the other classes take beside it.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    /// <inheritdoc />
    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
    [
        .. testCollections.OrderBy(c => c.TestCollectionDisplayName != Collections.Standard)
            .ThenBy(c => c.TestCollectionDisplayName, StringComparer.Ordinal),
    ];
}
