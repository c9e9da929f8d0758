using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Undo;

/// <summary>The history of one database.</summary>
internal interface ITimeline
{
    /// <inheritdoc cref="ChangeLog.WriterAsync"/>
    Task<Commit?> WriterAsync(uint xmin, CancellationToken cancellation);

    /// <inheritdoc cref="ChangeLog.MarkedAsync"/>
    Task<IReadOnlyList<Commit>> MarkedAsync(ulong mark, Commit commit, CancellationToken cancellation);

    /// <summary>The blocks that the commits above one LSN and at or below another have written.</summary>
    Task<ChangedBlocks> ChangedAsync(ulong after, ulong upTo, CancellationToken cancellation);

    /// <summary>The states around an interval, which last until the next call. Nobody has read the tables of the later one.</summary>
    Task<(Database Before, Database After)> OpenAsync(Interval interval, CancellationToken cancellation);
}
