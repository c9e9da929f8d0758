using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Npgsql;
using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.History.Recovery.Restoring;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Scopes;

/// <summary>
/// Builds a past database under a temporary name that only superusers can connect to, and gives it its name in one transaction. The
/// number in the temporary name is an advisory lock's key, so the next recovery can tell what a killed one has left, and drops it.
/// </summary>
/// <param name="admin">A session in another database of the live cluster.</param>
/// <param name="cancellation">Ends the recovery, and drops the temporary database.</param>
internal sealed class DatabaseRecovery(NpgsqlConnection admin, HistoryRequest request, CancellationToken cancellation)
{
    private const string Prefix = "redoubt_recovering_";

    private const string Abandoned = $"""
        SELECT datname::text FROM pg_database WHERE datname ~ '^{Prefix}[0-9]+$' AND datconnlimit IN (0, -2)
          AND datname NOT IN (SELECT '{Prefix}' || objid FROM pg_locks WHERE locktype = 'advisory')
        """;

    private const string Properties = """
        SELECT format('ENCODING %L LC_COLLATE %L LC_CTYPE %L LOCALE_PROVIDER %s%s', pg_encoding_to_char(encoding), datcollate, datctype,
            CASE datlocprovider WHEN 'i' THEN format('icu ICU_LOCALE %L', datlocale)
              WHEN 'b' THEN format('builtin BUILTIN_LOCALE %L', datlocale) ELSE 'libc' END, ' ICU_RULES ' || quote_literal(daticurules)),
          format('CONNECTION LIMIT %s IS_TEMPLATE %s', datconnlimit, datistemplate::text), spcname::text
        FROM pg_database JOIN pg_tablespace t ON t.oid = dattablespace WHERE datname = current_database()
        """;

    private readonly string _name = request.As ?? request.Recovered[0];

    /// <param name="past">The database to recover. It is modified, and of no use afterwards.</param>
    /// <param name="beside">Any other database of the live cluster.</param>
    /// <exception cref="HistoryException">It is refused, and the cluster is unchanged.</exception>
    public static async Task<RecoveryReport> RunAsync(
        Database past, Database beside, HistoryRequest request, IRecoveryHost host, CancellationToken cancellation)
    {
        await using var admin = await beside.OpenAsync(cancellation);
        return await new DatabaseRecovery(admin, request, cancellation).RecoverAsync(past, beside, host);
    }

    private async Task<RecoveryReport> RecoverAsync(Database past, Database beside, IRecoveryHost host)
    {
        await admin.ExecuteAsync("SET lock_timeout = '10s'", cancellation);
        foreach (string abandoned in await admin.TextsAsync(Abandoned, cancellation))
        {
            await DropAsync(abandoned);
        }

        // Freeing the name is tried and rolled back, so that a database in use is refused before the long work.
        await admin.ExecuteAsync("BEGIN", cancellation);
        await FreeNameAsync();
        await admin.ExecuteAsync("ROLLBACK", cancellation);

        await using var source = await past.OpenAsync(cancellation);
        var (locale, limits, tablespace) = (await source.RowsAsync(
            Properties, row => (row.GetString(0), row.GetString(1), row.GetString(2)), cancellation))[0];
        bool hasTablespace = await admin.ScalarAsync<bool>("SELECT true FROM pg_tablespace WHERE spcname = $1", cancellation, tablespace);
        long key = RandomNumberGenerator.GetInt32(int.MaxValue);
        string temporary = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{key}");
        await admin.ExecuteAsync("SELECT pg_advisory_lock($1)", cancellation, key);
        try
        {
            await admin.ApplyAsync(
                $"CREATE DATABASE {temporary} TEMPLATE template0 {locale} CONNECTION LIMIT 0 "
                + $"TABLESPACE {(hasTablespace ? SqlText.Name(tablespace) : "DEFAULT")}",
                cancellation);
            var report = await RecoveryRun.RunAsync(past, beside with { Name = temporary }, request, host, cancellation);
            (report.Source, report.Target) = (request.Recovered[0], _name);
            if (!hasTablespace)
            {
                report.Notes.Add($"Tablespace {SqlText.Name(tablespace)} no longer exists, so the database is in the default one.");
            }

            if (request.As is not null)
            {
                await CopyRights.CloseDatabaseAsync(admin, temporary, report, cancellation);
            }

            await PublishAsync(temporary, limits, report);
            return report;
        }
        catch
        {
            await DropAsync(temporary);
            throw;
        }
    }

    private async Task PublishAsync(string temporary, string limits, RecoveryReport report)
    {
        await admin.ExecuteAsync("BEGIN", cancellation);
        if (await FreeNameAsync() is { } kept)
        {
            report.Notes.Insert(0, $"The replaced database is now called {kept}; drop it when you no longer need it.");
        }

        // A database with sessions cannot be renamed, and an extension's background worker may have connected.
        await admin.ExecuteAsync("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $1", cancellation, temporary);
        await admin.ApplyAsync(
            [$"ALTER DATABASE {temporary} {limits}", $"ALTER DATABASE {temporary} RENAME TO {SqlText.Name(_name)}", "COMMIT"],
            cancellation);
    }

    /// <returns>The new name of the database that had the name, or null.</returns>
    private async Task<string?> FreeNameAsync()
    {
        if (Encoding.UTF8.GetByteCount(_name) is 0 or > SqlText.MaxNameBytes)
        {
            throw new HistoryException("A database's name has 1 to 63 bytes", "give another one to --as.");
        }

        if (!await admin.ScalarAsync<bool>("SELECT true FROM pg_database WHERE datname = $1", cancellation, _name))
        {
            return null;
        }

        if (!request.Replace)
        {
            throw new HistoryException($"Database {UserText.Quote(_name)} exists", request.As is null
                ? "add --as NAME to recover a copy beside it, or --replace to rename it and take its place."
                : "give a free name to --as.");
        }

        await Database.RequireUnfencedAsync(admin, _name, cancellation);
        if (await admin.TextsAsync("SELECT slot_name::text FROM pg_replication_slots WHERE database = $1", cancellation, _name)
            is [var slot, ..])
        {
            throw HistoryException.WithRemedies(
                $"Replication slot {slot} would stay with the replaced database, and miss all later changes",
                "delete its change stream or subscription first.");
        }

        string suffix = RandomNumberGenerator.GetHexString(4, lowercase: true);
        string kept = string.Create(CultureInfo.InvariantCulture, $"before_recover_{DateTime.UtcNow:yyyyMMdd_HHmmss}_{suffix}");
        try
        {
            await admin.ApplyAsync($"ALTER DATABASE {SqlText.Name(_name)} RENAME TO {kept}", cancellation);
            return kept;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.ObjectInUse)
        {
            throw HistoryException.WithRemedies(
                $"Database {UserText.Quote(_name)} is in use, so --replace cannot rename it", "end its sessions.", e);
        }
    }

    /// <summary>Drops a temporary database, even after an interrupt. A failure is ignored, because the next recovery tries again.</summary>
    private async Task DropAsync(string temporary) => await admin.ApplyAsync(
        ["ROLLBACK", $"DROP DATABASE IF EXISTS {temporary} (FORCE)"], CancellationToken.None)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
