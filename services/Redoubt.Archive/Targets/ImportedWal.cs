using System.Buffers.Binary;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Archive.Targets;

/// <summary>Finds the points before the cutover of a physical import, at which no server starts (docs/decisions/0197).</summary>
internal sealed class ImportedWal(VolumeArchive archive)
{
    /// <summary>The row layout of storage's <c>StoreRows</c> and <c>StoreKeys</c>: two lengths, the key, the value.</summary>
    private const int RowHeader = 6, ControlKey = 'C';

    /// <param name="start">Group 0's part of a base backup.</param>
    /// <param name="target">An LSN at or after that base backup.</param>
    public async Task<bool> IsBeforeCutoverAsync(BaseManifest start, ulong target, CancellationToken cancellation)
    {
        if (start.Rows is not [var first, ..])
        {
            return false;
        }

        var rows = await archive.ReadPartAsync(0, first, cancellation).ConfigureAwait(false);
        if (ControlIn(rows.Span) is not { ForeignTimeline: not null } control)
        {
            return false;
        }

        var pieces = LogReader.ReadAsync(archive, 0, start.GroupEnd, target, ReadAhead.Default, cancellation);
        await foreach (var (_, frames) in pieces.ConfigureAwait(false))
        {
            ApplyCheckpoints(control, frames, target);
            if (control.ForeignTimeline is null)
            {
                return false;
            }
        }

        return true;
    }

    private static ControlState? ControlIn(ReadOnlySpan<byte> rows)
    {
        while (rows.Length > RowHeader)
        {
            int key = BinaryPrimitives.ReadUInt16LittleEndian(rows), value = BinaryPrimitives.ReadInt32LittleEndian(rows[2..]);
            if (value < 0 || rows.Length - RowHeader < (long)key + value)
            {
                throw new ArchiveException("an object of the base backup ends in the middle of a row");
            }

            if (rows[RowHeader] == ControlKey)
            {
                return ControlState.Decode(rows.Slice(RowHeader + key, value));
            }

            rows = rows[(RowHeader + key + value)..];
        }

        return null;
    }

    private static void ApplyCheckpoints(ControlState control, ReadOnlyMemory<byte> frames, ulong target)
    {
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                if (entry.Kind == LogEntryKind.WalRecord && entry.End.Value <= target
                    && new WalRecord(entry.Start, entry.End, entry.Body) is { Rmgr: RmgrId.Xlog } record)
                {
                    _ = control.Apply(control.Version, record);
                }
            }
        }
    }
}
