using Npgsql;
using Redoubt.Wal;

namespace Redoubt.Local.Clusters;

/// <summary>Has PostgreSQL write the pages that it has changed.</summary>
internal static class Checkpoints
{
    private const string Position = """
        SELECT redo_lsn::text, (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END)::text FROM pg_control_checkpoint()
        """;

    private static readonly TimeSpan ReplayPatience = TimeSpan.FromSeconds(15);

    /// <summary>What is on a server's disk.</summary>
    /// <param name="Upto">All changes up to there.</param>
    /// <param name="End">None after that.</param>
    internal readonly record struct Written(Lsn Upto, Lsn End);

    /// <summary>On a replica: it writes when it has replayed a checkpoint of the primary that is new to it.</summary>
    /// <param name="primary">Npgsql's, to the primary.</param>
    /// <param name="replica">Npgsql's, to the replica; null: it is about the primary.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async Task<Written> WriteAsync(string primary, string? replica, CancellationToken cancellation)
    {
        var written = await AskAsync(primary, "CHECKPOINT; " + Position, cancellation);
        if (replica is null)
        {
            return written;
        }

        async Task<bool> HasReplayedAsync() => (await AskAsync(replica, Position, cancellation)).End >= written.End;
        _ = await Polling.UntilAsync(HasReplayedAsync, TimeSpan.FromMilliseconds(5), ReplayPatience, cancellation);

        return await AskAsync(replica, "CHECKPOINT; " + Position, cancellation);
    }

    private static async Task<Written> AskAsync(string server, string sql, CancellationToken cancellation)
    {
        await using var connection = new NpgsqlConnection(server);
        await connection.OpenAsync(cancellation);
        await using var command = new NpgsqlCommand(sql, connection);
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        await reader.ReadAsync(cancellation);
        return new Written(Lsn.Parse(reader.GetString(0)), Lsn.Parse(reader.GetString(1)));
    }
}
