using System.Buffers.Binary;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>Stands in for the page store: takes log as the production's applier does, keeps the versions that may be read, comes back as it was last flushed, is
/// copied from a peer when the log does not reach.</summary>
internal sealed class ModelPages(SegmentContext context, SegmentLedger ledger, SimulatedDisk disk, Func<Peer, int, CancellationToken, Task<byte[]>> copyOf) : IStoreRebuild
{
    /// <summary>Of an entry.</summary>
    public const int BodyLength = WalRecord.HeaderLength + 9;

    private const int RowLength = 20;
    private List<Row> _rows = [];
    private int _generation = -1;
    private ulong _position;

    public ulong Applied { get; private set; }

    /// <summary>What a crash comes back to.</summary>
    public ulong Flushed { get; private set; }

    /// <summary>Takes over the store that counts.</summary>
    public void Follow()
    {
        if (_generation == ledger.StoreGeneration)
        {
            return;
        }

        _generation = ledger.StoreGeneration;
        string path = PathOf(StoreFolders.Of(context.Folder, _generation));
        disk.SyncFolder(Path.GetDirectoryName(path)!);
        (Applied, _rows) = disk.FileExists(path) ? Read(disk.ReadAll(path)) : (0, []);
        Flushed = _position = Applied;
        ledger.PublishApplied(_generation, Applied, Applied);
    }

    /// <summary>Applies some log.</summary>
    public void Apply()
    {
        Follow();
        foreach (var run in ledger.RunsToApply(4 << 10, out ulong limit))
        {
            if (ledger.Log.Read(run.At) is not { } bytes)
            {
                ledger.FoundBadFrame(run);
                break;
            }

            foreach (var entry in LogFrame.Parse(bytes).Entries)
            {
                ulong end = entry.End.Value;
                if (end <= _position || entry.PrevEnd.Value < run.From || end > run.To || end > limit)
                {
                    continue;
                }

                if (entry.PrevEnd.Value != _position)
                {
                    throw new SimulationException($"{context.Name} applies {end:X} that follows {entry.PrevEnd.Value:X}, and stands at {_position:X}; run {run}, log from {ledger.LogStart:X}, generation {_generation} of {ledger.StoreGeneration}, ledger {ledger.Positions()}");
                }

                _position = end;
                if (entry.Kind.EndsRecord())
                {
                    Applied = end;
                    _rows.Add(RowOf(entry));
                }
            }
        }

        ledger.PublishApplied(_generation, Applied, _position);
    }

    /// <summary>Removes versions that no read at or above the horizon, nor of a snapshot, can need.</summary>
    public void Collect()
    {
        ulong horizon = ledger.Positions().Horizon;
        if (horizon > 0 && _generation == ledger.StoreGeneration)
        {
            ulong[] points = [.. ledger.RetainedBelow(horizon), horizon];
            var needed = points.SelectMany(point => _rows.Where(r => r.End <= point).GroupBy(r => r.Page).Select(g => g.Last())).ToHashSet();
            _rows.RemoveAll(r => r.End <= horizon && !needed.Contains(r));
        }
    }

    /// <summary>Makes what is applied durable.</summary>
    public void Flush()
    {
        if (Applied > Flushed && _generation == ledger.StoreGeneration)
        {
            Write(StoreFolders.Of(context.Folder, _generation), Applied, _rows);
            Flushed = Applied;
        }
    }

    /// <summary>A page as of an LSN; 0: it has no version.</summary>
    public long Value(int page, ulong at) => Newest(page, at)?.Value ?? 0;

    /// <summary>What made a page what it was at an LSN; null: it was not there.</summary>
    public Row? Newest(int page, ulong at) => _rows.FindLastIndex(r => r.Page == page && r.End <= at) is >= 0 and int last ? _rows[last] : null;

    /// <summary>All pages, for a peer.</summary>
    public byte[] Copy()
    {
        Follow();
        return Bytes(Applied, _rows);
    }

    public int BegunFrom() => -1;

    public async Task RunAsync(Peer source, Func<Task> learn, ulong peersLogFrom, CancellationToken cancellation)
    {
        var (applied, rows) = Read(await copyOf(source, context.Group, cancellation).ConfigureAwait(false));
        Write(StoreFolders.Rebuild(context.Folder), applied, rows);
        await learn().ConfigureAwait(false);
        var synced = await source.Snapshots.SyncPinsAsync(new SyncPinsRequest { Segment = new SegmentId { Group = (uint)context.Group } }, cancellationToken: cancellation).ConfigureAwait(false);

        // Half of the time as if a replication slot needed the peers' older log.
        ledger.TakeRebuilt(applied, [.. synced.Pins.Select(SnapshotPin.Of)], context.Random.Next(2) == 0 ? peersLogFrom : applied);
        Follow();
    }

    /// <summary>What an entry does.</summary>
    public static Row RowOf(in LogEntry entry) =>
        new(entry.End.Value, entry.Body[WalRecord.HeaderLength], BinaryPrimitives.ReadInt64LittleEndian(entry.Body[(WalRecord.HeaderLength + 1)..]));

    /// <summary>Writes what an entry does: behind the header of a record that the archive takes for one of PostgreSQL's.</summary>
    /// <param name="body">Gets it.</param>
    /// <param name="page">Which page.</param>
    /// <param name="value">Gets this value.</param>
    /// <param name="parts">The record has so many entries.</param>
    public static void WriteBody(Span<byte> body, int page, long value, int parts)
    {
        BinaryPrimitives.WriteInt32LittleEndian(body, parts * BodyLength);
        body[WalRecord.HeaderLength] = (byte)page;
        BinaryPrimitives.WriteInt64LittleEndian(body[(WalRecord.HeaderLength + 1)..], value);
    }

    private static string PathOf(string folder) => folder + "/rows";

    private static (ulong Applied, List<Row> Rows) Read(byte[] bytes)
    {
        var rows = new List<Row>();
        for (int at = 8; at < bytes.Length; at += RowLength)
        {
            var row = bytes.AsSpan(at);
            rows.Add(new Row(BinaryPrimitives.ReadUInt64LittleEndian(row), BinaryPrimitives.ReadInt32LittleEndian(row[8..]), BinaryPrimitives.ReadInt64LittleEndian(row[12..])));
        }

        return (BinaryPrimitives.ReadUInt64LittleEndian(bytes), rows);
    }

    private static byte[] Bytes(ulong applied, List<Row> rows)
    {
        var bytes = new byte[8 + (RowLength * rows.Count)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, applied);
        for (int i = 0; i < rows.Count; i++)
        {
            var to = bytes.AsSpan(8 + (RowLength * i));
            BinaryPrimitives.WriteUInt64LittleEndian(to, rows[i].End);
            BinaryPrimitives.WriteInt32LittleEndian(to[8..], rows[i].Page);
            BinaryPrimitives.WriteInt64LittleEndian(to[12..], rows[i].Value);
        }

        return bytes;
    }

    private void Write(string folder, ulong applied, List<Row> rows)
    {
        string path = PathOf(folder);
        using (var file = disk.Open(path + ".new", create: true))
        {
            file.Write(Bytes(applied, rows), 0);
            file.Sync();
        }

        disk.Move(path + ".new", path);
        disk.SyncFolder(folder);
    }
}
