using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Physical;

/// <summary>Finds unlogged tables and sequences that hold something. Neither a base backup nor the WAL has their contents.</summary>
internal sealed class UnloggedData : IAsyncDisposable
{
    /// <summary>The databases in which a session can be opened. A connection limit of -2 marks an invalid database.</summary>
    public const string Databases = "SELECT datname::text FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1";

    private const string Relations = $"""
        SELECT format('%I.%I', nspname, relname), relkind = 'S' FROM {Scope.Relations}
        WHERE relpersistence = 'u' AND relkind IN ('r', 'S') ORDER BY 2, 1
        """;

    private readonly List<NpgsqlConnection> _sessions = [];

    /// <summary>Keeps a session in each database with unlogged relations, because none can be opened during the cutover's pause.</summary>
    public static async Task<UnloggedData> WatchAsync(PhysicalSource source, CancellationToken cancellation)
    {
        var watch = new UnloggedData();
        return await watch.SetUpAsync(async () =>
        {
            var databases = await source.Server.InSessionAsync("postgres", s => s.TextsAsync(Databases, cancellation), cancellation);
            foreach (string database in databases)
            {
                if (await source.Server.InSessionAsync(database, s => s.TextsAsync(Relations, cancellation), cancellation) is [_, ..])
                {
                    watch._sessions.Add(await source.Server.OpenAsync(database, cancellation));
                }
            }
        });
    }

    /// <summary>The obstacle for databases that allow no connections, and so cannot be checked; null when there are none.</summary>
    public static async Task<ImportFinding?> ClosedAsync(NpgsqlConnection session, CancellationToken cancellation)
    {
        const string Closed = "SELECT quote_ident(datname) FROM pg_database WHERE NOT datallowconn AND datname <> 'template0' ORDER BY 1";
        var names = await session.TextsAsync(Closed, cancellation);
        return names.Count == 0 ? null : new ImportFinding(
            Blocks: true,
            $"These databases allow no connections, so they cannot be checked for what a copy would lose: {string.Join(", ", names)}.",
            $"Run there: {string.Join(' ', names.Select(name => $"ALTER DATABASE {name} ALLOW_CONNECTIONS true;"))}");
    }

    /// <summary>An obstacle for each unlogged relation with data in the session's database.</summary>
    public static async Task<List<ImportFinding>> FindAsync(NpgsqlConnection session, CancellationToken cancellation)
    {
        List<ImportFinding> found = [];
        await session.ExecuteAsync("SET lock_timeout = '2s'", cancellation);
        foreach (var (name, isSequence) in await session.RowsAsync(Relations, row => (row.GetString(0), row.GetBoolean(1)), cancellation))
        {
            string used = isSequence
                ? $"SELECT is_called OR last_value <> (SELECT seqstart FROM pg_sequence WHERE seqrelid = s.tableoid) FROM {name} s"
                : $"SELECT EXISTS (SELECT FROM ONLY {name})";
            if (await session.ScalarAsync<bool>(used, cancellation))
            {
                string kind = isSequence ? "sequence" : "table";
                found.Add(new ImportFinding(
                    Blocks: true,
                    $"The unlogged {kind} {name} in database \"{session.Database}\" holds data, which a physical import cannot copy.",
                    $"Run ALTER {kind.ToUpperInvariant()} {name} SET LOGGED there, or {(isSequence ? "restart" : "truncate")} it."));
            }
        }

        return found;
    }

    /// <summary>The first obstacle in the watched databases, with its fix; null when there is none.</summary>
    public async Task<string?> FindAsync(CancellationToken cancellation)
    {
        foreach (var session in _sessions)
        {
            try
            {
                if (await FindAsync(session, cancellation) is [var first, ..])
                {
                    return $"{first.Problem} {first.Fix}";
                }
            }
            catch (PostgresException e)
            {
                return $"The unlogged tables in database \"{session.Database}\" cannot be read ({e.MessageText}); cut over again.";
            }
        }

        return null;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var session in _sessions)
        {
            await session.DisposeAsync();
        }
    }
}
