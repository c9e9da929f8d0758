namespace Redoubt.Tools.Bench.Costs;

/// <summary>Tables and the transactions on them, in the database of one side.</summary>
internal interface IWorkload
{
    /// <summary>Begins the report's note, before "over 1000 MB".</summary>
    string Description { get; }

    /// <summary>Whether its transactions write no WAL.</summary>
    bool IsReadOnly => false;

    /// <summary>Creates and fills the tables.</summary>
    /// <returns>The 10^6 bytes that they have, with their indexes.</returns>
    Task<double> LoadAsync();

    /// <summary>Runs the transactions at full speed.</summary>
    Task<WorkloadRun> RunAsync(int clients, int seconds);

    /// <summary>Describes each consistency condition that the tables violate.</summary>
    Task<string[]> ViolationsAsync() => Task.FromResult<string[]>([]);
}
