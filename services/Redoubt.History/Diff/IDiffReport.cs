using Redoubt.History.Schemas;

namespace Redoubt.History.Diff;

/// <summary>An output format of <c>diff</c> that can hold several databases.</summary>
internal interface IDiffReport : IAsyncDisposable
{
    /// <summary>Adds a database that only one state has.</summary>
    Task AddAsync(StatePair states, CancellationToken cancellation);

    /// <summary>Adds a database, if anything differs in it.</summary>
    Task AddAsync(DatabaseDiff diff, CancellationToken cancellation);

    /// <summary>Ends the report with the differences outside the databases.</summary>
    Task EndAsync(IReadOnlyList<SchemaChange> shared, CancellationToken cancellation);
}
