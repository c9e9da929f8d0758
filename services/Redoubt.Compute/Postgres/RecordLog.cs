using Npgsql;
using Redoubt.Postgres.Queries;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>Writes a <see cref="KeptFile"/> while PostgreSQL runs and owns the WAL. pgshim logs it (kept_files.c).</summary>
internal static class RecordLog
{
    private const string Handover = "pg_stat_tmp/redoubt.record";

    /// <summary><c>SHOW</c> would ask twice, and answer with the second result.</summary>
    private const string Log = "SELECT pg_catalog.current_setting('redoubt.log_record')";

    /// <summary>Returns when a write quorum has it, and with it every earlier commit.</summary>
    /// <exception cref="IOException">PostgreSQL has not logged it.</exception>
    public static async Task WriteAsync(
        NpgsqlConnection connection, DataDirectory directory, string path, byte[] contents, CancellationToken cancellation)
    {
        directory.WriteFile(Handover, KeptFile.Encode(path, contents));
        if (await connection.ScalarAsync<string>(Log, cancellation).ConfigureAwait(false) != "logged")
        {
            throw new IOException($"PostgreSQL has not logged {path}");
        }
    }
}
