using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Undo;

/// <summary>The history of one database, as an undo reads it.</summary>
internal interface ITimeline
{
    /// <inheritdoc cref="ChangeLog.WriterAsync"/>
    Task<Commit?> WriterAsync(uint xmin, CancellationToken cancellation);

    /// <inheritdoc cref="ChangeLog.MarkedAsync"/>
    Task<IReadOnlyList<Commit>> MarkedAsync(ulong mark, Commit commit, CancellationToken cancellation);

    /// <summary>The blocks that the commits above one LSN and at or below another have written.</summary>
    Task<ChangedBlocks> ChangedAsync(ulong after, ulong upTo, CancellationToken cancellation);

    /// <summary>Opens the states around an interval, valid until the next call. Nobody has read the later one's tables.</summary>
    Task<(Database Before, Database After)> OpenAsync(Interval interval, CancellationToken cancellation);
}
