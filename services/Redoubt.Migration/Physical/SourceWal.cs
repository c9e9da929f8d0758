using System.Globalization;
using System.Text;
using Npgsql;
using Npgsql.Replication;
using NpgsqlTypes;
using Redoubt.Postgres.Queries;
using Redoubt.Wal;

namespace Redoubt.Migration.Physical;

/// <summary>Reads the source's WAL record by record, along the history of its timelines.</summary>
/// <param name="source">Its slot must exist.</param>
/// <param name="backupEnd">The copied pages can show any change before this position.</param>
public sealed class SourceWal(PhysicalSource source, PgVersion version, Lsn backupEnd)
{
    private volatile PhysicalReplicationConnection? _connection;

    /// <summary>Takes a record, which is valid during the call.</summary>
    /// <returns>False ends the stream.</returns>
    public delegate bool RecordTaker(WalRecord record);

    /// <summary>The timeline that has the WAL after a position, and where that timeline ends.</summary>
    /// <param name="history">The history file of the source's present timeline, <paramref name="present"/>.</param>
    /// <param name="timeline">The timeline on which the WAL before <paramref name="at"/> was written.</param>
    /// <param name="at">The end of the last record that was read.</param>
    /// <param name="backupEnd">The copied pages can show any change before this position, also one whose record was not read yet.</param>
    /// <exception cref="ImportFailedException">That WAL is not in the source's history.</exception>
    public static (uint Timeline, Lsn? End) Continuation(string history, uint present, uint timeline, Lsn at, Lsn backupEnd = default)
    {
        var held = Held(at, backupEnd);
        var ancestors = history.Split('\n').Select(line => line.Split('\t')).Where(fields => fields is [[>= '0' and <= '9', ..], _, ..])
            .Select(fields => (Timeline: uint.Parse(fields[0], CultureInfo.InvariantCulture), End: Lsn.Parse(fields[1]))).ToList();
        if (timeline != present && !ancestors.Exists(ancestor => ancestor.Timeline == timeline && ancestor.End >= held))
        {
            throw new ImportFailedException($"A failover or restore of the source has lost WAL before {held} that is imported already");
        }

        return ancestors.Find(ancestor => ancestor.Timeline >= timeline && ancestor.End > at) is { Timeline: > 0 } next
            ? (next.Timeline, next.End)
            : (present, null);
    }

    /// <summary>Lets the source remove the WAL before a position.</summary>
    public void Confirm(Lsn durable) => _connection?.SetReplicationStatus(new NpgsqlLogSequenceNumber(durable.Value));

    /// <summary>Reads records until <paramref name="take"/> returns false.</summary>
    /// <param name="control">The state at the end of the WAL so far. <paramref name="take"/> applies each record to it.</param>
    /// <param name="flush">Called before each wait for the source; it may block.</param>
    /// <exception cref="ImportFailedException">The source does not have the WAL that comes next.</exception>
    public async Task RunAsync(ControlState control, RecordTaker take, Action flush, CancellationToken cancellation)
    {
        try
        {
            while (await ReadTimelineAsync(control, take, flush, cancellation))
            {
                flush();
            }
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedFile)
        {
            throw new ImportFailedException($"The source has removed the WAL after {control.Lsn}, which the import still needs");
        }
    }

    /// <summary>The LSN before which the volume may contain any change, from the WAL that was read or from the copied pages.</summary>
    private static Lsn Held(Lsn read, Lsn backupEnd) => read > backupEnd ? read : backupEnd;

    /// <returns>True when the timeline has ended.</returns>
    private async Task<bool> ReadTimelineAsync(ControlState control, RecordTaker take, Action flush, CancellationToken cancellation)
    {
        await using var connection = await source.OpenReplicationAsync(cancellation);
        var system = await connection.IdentifySystem(cancellation);
        if (system.SystemId != control.SystemIdentifier.ToString(CultureInfo.InvariantCulture))
        {
            throw new CliException($"Replication connections to {source.Server} reach another server", "connect without a proxy.");
        }

        uint mine = control.ForeignTimeline!.Value;
        string history = system.Timeline == mine ? "" : await HistoryAsync(system.Timeline, cancellation);
        var (timeline, end) = Continuation(history, system.Timeline, mine, control.Lsn, backupEnd);
        var held = Held(control.Lsn, backupEnd);
        if ((ulong)system.XLogPos < held.Value)
        {
            throw new ImportFailedException($"The source has lost WAL before {held} that is imported already");
        }

        using var reader = new WalStreamReader(version, control.Lsn);
        var buffer = new byte[256 << 10];
        var at = WalAddress.PageStart(control.Lsn);
        var slot = new PhysicalReplicationSlot(source.Name);
        _connection = connection;
        await foreach (var message in connection.StartReplication(slot, new NpgsqlLogSequenceNumber(at.Value), cancellation, timeline))
        {
            for (int read; (read = await message.Data.ReadAtLeastAsync(buffer, buffer.Length, false, cancellation)) > 0; at += (ulong)read)
            {
                reader.Append(at, buffer.AsSpan(0, read));
            }

            // Without this disposal, Npgsql 10.0 can wait for more of this message after an ERROR, and report a timeout in its place.
            await message.Data.DisposeAsync();
            while (reader.TryRead(out var record))
            {
                if (!take(record))
                {
                    return false;
                }

                if (control.Lsn >= end)
                {
                    return true;
                }
            }

            flush();
        }

        throw new CliException($"The WAL stream from {source.Server} has ended", "the import connects again.");
    }

    private async Task<string> HistoryAsync(uint timeline, CancellationToken cancellation)
    {
        await using var session = await source.OpenAsync(cancellation);
        string path = string.Create(CultureInfo.InvariantCulture, $"pg_wal/{timeline:X8}.history");
        return Encoding.UTF8.GetString(await session.ScalarAsync<byte[]>("SELECT pg_read_binary_file($1, true)", cancellation, path) ?? []);
    }
}
