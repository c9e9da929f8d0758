using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Tracks damage in the log files and the segment file, and repairs what needs no peer.</summary>
internal sealed class LedgerDamage(SegmentContext context, LedgerState shared)
{
    private readonly List<LogDamage> _damage = [];

    /// <summary>Damaged frames that may still be in the chain, which was being walked when they were found.</summary>
    private readonly HashSet<LogAddress> _unreadable = [];

    /// <summary>True while log files have damage that is not repaired. The caller holds the gate.</summary>
    internal bool Exists => _damage.Count > 0;

    /// <summary>
    /// Verifies about <paramref name="budget"/> bytes of log files, and at the start of a pass the segment file too. A bad frame is
    /// reported. Damage outside frames is repaired here, because those bytes are known or carry no data.
    /// </summary>
    /// <param name="from">Where the last call stopped.</param>
    /// <returns>Where to go on (default after the end), the bytes that were read, and whether all of them were good.</returns>
    public (LogPlace Next, long Bytes, bool IsGood) Scrub(LogPlace from, long budget)
    {
        bool isGood = from != default || RepairSegmentFile();
        var check = shared.Log.Check(from, budget);
        if (check.Mended is { } mended)
        {
            ReportRewritten(mended);
        }

        foreach (var range in check.Bad)
        {
            shared.Log.BetweenAppends(() => RepairRange(range));
        }

        return (check.Next, check.Bytes, isGood && check.Mended is null && check.Bad.Count == 0);
    }

    /// <summary>Handles a durable frame that cannot be read back. It no longer counts, and its entries are fetched from peers.</summary>
    public void FoundBadFrame(LogRun run)
    {
        lock (shared.Gate)
        {
            if (!shared.Core.Chain.Damage(run.At))
            {
                return;
            }

            ReportDamage(run.At);
        }

        shared.PeersWanted.Set();
    }

    /// <summary>Removes and returns the damage whose entries have all been fetched again.</summary>
    public LogDamage[] TakeRepaired()
    {
        lock (shared.Gate)
        {
            foreach (var at in _unreadable)
            {
                shared.Core.Chain.Damage(at);
            }

            _unreadable.Clear();
            if (_damage.Count == 0 || shared.Core.IsBehind)
            {
                return [];
            }

            LogDamage[] repaired = [.. _damage];
            _damage.Clear();
            return repaired;
        }
    }

    /// <summary>Overwrites a refused frame. Behind a gap, a later start would miss its contradiction and send it to peers.</summary>
    internal void Erase(LogAddress frame)
    {
        try
        {
            shared.Log.Fill(RangeOf(frame));
        }
        catch (IOException e)
        {
            context.BackgroundFailed(e.Message);
        }
    }

    internal EntryMark[]? ReadMarks(LogAddress at)
    {
        if (shared.Log.Read(at) is { } bytes)
        {
            return PendingAppend.MarksOf(LogFrame.Parse(bytes));
        }

        ReportDamage(at);
        _unreadable.Add(at);
        shared.PeersWanted.Set();
        return null;
    }

    internal void ReportDamage(LogAddress frame)
    {
        shared.Log.Distrust(frame.File);
        ReportDamage(RangeOf(frame));
    }

    internal void ReportDamage(LogDamage damage)
    {
        _damage.Add(damage);
        context.FoundCorruption();
        context.Logger.CorruptionFound(context.Group, damage.Path, $"{damage.Length} bytes at offset {damage.Offset}");
    }

    /// <summary>Handles corrupt bytes in a log file. They may hit a frame, or only its envelope or padding.</summary>
    private void RepairRange(LogDamage range)
    {
        bool IsIn(LogAddress at) => at.Offset - LogEnvelope.Length < range.Offset + range.Length && at.Offset + at.Length > range.Offset
            && shared.Log.PathOf(at.File) == range.Path;

        var runs = shared.Locked(() => shared.Core.Chain.Runs.Concat(shared.Core.Chain.Waiting).Where(r => IsIn(r.At)).ToArray());
        foreach (var run in runs)
        {
            if (shared.Log.Read(run.At) is null)
            {
                FoundBadFrame(run);
            }
            else
            {
                shared.Log.WriteEnvelope(run.At);
                ReportRewritten($"{range.Path}, the envelope at offset {run.At.Offset - LogEnvelope.Length}");
            }
        }

        // A range without frames is overwritten with filler. Known damage stays as it is until its entries have been fetched again.
        if (runs.Length == 0 && !shared.Locked(() => _damage.Exists(
            d => d.Path == range.Path && d.Offset < range.Offset + range.Length && d.Offset + d.Length > range.Offset)))
        {
            shared.Log.Fill(range);
            ReportRewritten($"{range.Path}, {range.Length} bytes at offset {range.Offset} that are no part of the log");
        }
    }

    /// <summary>Writes the segment file again if it differs from the state in memory. Returns true if it was intact.</summary>
    private bool RepairSegmentFile()
    {
        using var change = shared.Changes.EnterScope();
        if (shared.File.IsOn(context.Disk, context.Folder))
        {
            return true;
        }

        shared.Persist(shared.File);
        ReportRewritten(Path.Combine(context.Folder, SegmentFile.FileName));
        return false;
    }

    private void ReportRewritten(string what)
    {
        context.FoundCorruption();
        context.Metrics.Repaired();
        context.Logger.CorruptionFound(context.Group, what, "it has been written again");
    }

    private LogDamage RangeOf(LogAddress frame) =>
        new(shared.Log.PathOf(frame.File), frame.Offset - LogEnvelope.Length, LogEnvelope.Footprint(frame.Length));
}
