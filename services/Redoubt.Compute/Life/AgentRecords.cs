using System.Diagnostics;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Follow;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Control.Peers;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>Appends the agent's own records to the WAL while no PostgreSQL runs.</summary>
/// <param name="router">Chooses each record's protection groups. It must share <paramref name="control"/>.</param>
/// <param name="control">The control state at the end of the log. It advances as records are appended.</param>
internal sealed class AgentRecords(ComputeOptions options, VolumeWriter writer, RecordRouter router, ControlState control, ILogger logger)
{
    private Lsn _shipped;

    /// <summary>For records after which no PostgreSQL starts in this run, so that nobody needs their <see cref="LogFacts"/>.</summary>
    public static AgentRecords At(ControlState control, ComputeOptions options, VolumeWriter writer, ILogger logger) => new(
        options, writer, new RecordRouter(options.PgVersion, new GroupRouter(options.Shape.Groups), control, new LogFacts(control, [])),
        control, logger);

    /// <summary>Ends the log with the record of a new term, and waits for a write quorum.</summary>
    public async Task BeginTermAsync(TermRecord term, CancellationToken stop)
    {
        var record = KeptFile.Here(control, TermRecord.Path, term.Encode());
        Ship(record);
        await writer.WhenDurableAsync(record.End).WaitAsync(stop).ConfigureAwait(false);
        options.Terms.Store(term);
        logger.TermBegins(term.Term, term.Primary, record.End);
    }

    /// <summary>Rolls back crashed transactions that had created files. Call it before anything else uses the bootstrap data.</summary>
    public async Task EndDeadTransactionsAsync(BootstrapData data, PageFetcher fetcher, CancellationToken stop)
    {
        if (data.Undecided.Count == 0)
        {
            return;
        }

        void Read(PageKey key, byte[] pages) => fetcher.Get(key, pages.Length / PageRedo.PageSize, pages);
        var dead = await Task.Run(() => DeadTransactions.Find(data, Read), stop).ConfigureAwait(false);
        foreach (var record in DeadTransactions.RollBack(dead, control))
        {
            ShipNext(record);
        }

        data.Remove(dead.SelectMany(d => d.Made).ToHashSet());
        await writer.WhenDurableAsync(control.Lsn).WaitAsync(stop).ConfigureAwait(false);
        logger.RolledBack(dead.Count, dead.Sum(d => d.Made.Length));
    }

    /// <summary>
    /// Invalidates the replication slots whose WAL is gone, and logs that. A later compute must not use them even if its storage has that
    /// WAL again, because VACUUM has not kept dead rows for them meanwhile.
    /// </summary>
    public async Task InvalidateLostSlotsAsync(BootstrapData data, EarlierLog log, CancellationToken stop)
    {
        var slots = new SlotsAtStart(log, control, logger);
        foreach (var (path, state) in await slots.InvalidateLostAsync(data.Files, stop).ConfigureAwait(false))
        {
            ShipNext(KeptFile.Here(control, path, state.Span));
        }
    }

    /// <summary>
    /// Ends the current WAL file if storage lacks its beginning, as in a new cluster or a branch. Standbys and <c>pg_receivewal</c> read
    /// every file from its beginning.
    /// </summary>
    public async Task EndPartialFileAsync(EarlierLog log, CancellationToken stop)
    {
        if (options.Inspects)
        {
            return;
        }

        // The file is rebuilt from storage, which must have the agent's own records by then.
        await writer.WhenDurableAsync(_shipped).WaitAsync(stop).ConfigureAwait(false);
        Lsn start = WalAddress.SegmentStart(control.Lsn);
        var end = new Lsn(Math.Min(control.Lsn.Value, start.Value + WalAddress.PageSize));
        if (start < end && (start.Value <= VdlRecovery.FirstRecord
            || await log.ReadAsync(control, start, end, Lsn.Invalid, stop).ConfigureAwait(false) is null))
        {
            ShipNext(control.MakeSwitch());
        }
    }

    /// <summary>Appends records and a shutdown checkpoint to storage, and then to a directory that was shut down cleanly.</summary>
    /// <param name="directory">Its WAL must end where storage's does, and does so again afterwards.</param>
    /// <param name="records">Enumerated lazily, so each record is made after the previous one has been applied.</param>
    /// <param name="stop">Cancels the append, and leaves the directory unchanged.</param>
    public async Task AppendAsync(DataDirectory directory, IEnumerable<MadeRecord> records, TimeSpan timeout, CancellationToken stop)
    {
        Lsn end = control.Lsn, page = WalAddress.PageStart(end);
        var log = new LogImage(options.PgVersion, control.Timeline, control.SystemIdentifier, page);
        foreach (var record in records)
        {
            Continue(record);
        }

        var checkpoint = control.MakeShutdownCheckpoint(options.PgVersion, DateTimeOffset.UtcNow);
        var controlFile = control.MakeControlFile(options.PgVersion, checkpoint);
        Continue(new MadeRecord(checkpoint.Start, checkpoint.End, checkpoint.Record));
        await writer.WhenDurableAsync(checkpoint.End).WaitAsync(timeout, stop).ConfigureAwait(false);
        directory.ContinueLog(end, log.Bytes.Span[(int)(end - page)..], control.Timeline);
        directory.WriteFile("global/pg_control", controlFile);

        void Continue(MadeRecord record)
        {
            log.Add(record.Start, record.End, record.Bytes);
            ShipNext(record);
        }
    }

    /// <summary>Ships a record that continues the log, and moves the counters to its end.</summary>
    public void ShipNext(in MadeRecord record)
    {
        Ship(record);
        if (options.Shape.Groups == 1)
        {
            control.Apply(options.PgVersion, record.AsRead); // with several groups the router does
        }
    }

    /// <summary>Ships the last record before PostgreSQL starts.</summary>
    public void Ship(in MadeRecord record)
    {
        var groups = router.GroupsOf(record.AsRead) | 1;
        writer.Add(LogEntryKind.WalRecord, record.Start, record.End, groups, record.Bytes, Stopwatch.GetTimestamp());
        writer.Ship();
        _shipped = record.End;
    }
}
