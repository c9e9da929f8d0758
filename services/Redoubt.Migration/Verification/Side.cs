using Npgsql;
using Redoubt.Migration.Catalogs;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Verification;

/// <summary>
/// The session in which one side's rows are read. Outside <see cref="AlignedSnapshots"/>, each statement is a transaction of its own, so
/// nothing is locked or kept from VACUUM while the comparison waits. No statement sorts, so none writes a temporary file.
/// </summary>
internal sealed class Side(Server server, NpgsqlConnection connection) : IAsyncDisposable
{
    /// <summary>
    /// Money prints by the locale. Parallel workers would take the CPU time of the source's clients. A batch of keys fits into work_mem.
    /// </summary>
    private const string Settings = "SET lc_monetary = 'C'; SET max_parallel_workers_per_gather = 0; SET enable_mergejoin = off; "
        + "SET work_mem = '32MB'; SET default_transaction_read_only = on";

    /// <summary>
    /// Selects a search path that begins with the schemas of the users' functions that indexes call, or null if there are none. The planner
    /// inlines those functions, and fails on a body that relies on the application's search path.
    /// </summary>
    private const string PathOfIndexes = $"""
        WITH called AS (
          SELECT pronamespace FROM pg_depend JOIN pg_proc p ON (p.tableoid, p.oid) = (refclassid, refobjid)
            JOIN pg_language l ON l.oid = prolang
          WHERE classid IN ('pg_class'::regclass, 'pg_statistic_ext'::regclass) AND lanname NOT IN ('c', 'internal'))
        SELECT 'pg_catalog, ' || string_agg(quote_ident(nspname), ', ' ORDER BY oid NOT IN (TABLE called), nspname <> 'public', nspname)
        FROM pg_namespace n WHERE EXISTS (TABLE called) AND {Scope.UserSchema} AND has_schema_privilege(oid, 'USAGE')
        """;

    public static async Task<Side> OpenAsync(Server server, string database, CancellationToken cancellation)
    {
        var side = new Side(server, await server.OpenAsync(database, cancellation));
        return await side.SetUpAsync(() => side.RunAsync(Settings, cancellation));
    }

    public int Major => connection.PostgreSqlVersion.Major;

    public string Encoding => connection.PostgresParameters["server_encoding"];

    public Task<List<ComparedTable>> TablesAsync(string encoding, string[] unlike, CancellationToken cancellation) =>
        GuardAsync(() => ComparedTable.ListAsync(connection, encoding, unlike, cancellation));

    /// <summary>The objects whose text the other side's version may fold or stem differently.</summary>
    public async Task<string[]> UnlikeAsync(Side other, CancellationToken cancellation)
    {
        var affected = await GuardAsync(() => TextChanges.FindAsync(connection, Major, other.Major, hasOtherUnicode: true, cancellation));
        return [.. affected.Select(one => one.Name.Replace("\"", "", StringComparison.Ordinal))];
    }

    /// <summary>Gives both sides the same path, because it changes how a <c>regclass</c> prints. No catalog query may follow.</summary>
    public async Task ShareSearchPathAsync(Side other, CancellationToken cancellation)
    {
        if (await GuardAsync(() => connection.ScalarAsync<string>(PathOfIndexes, cancellation)) is { } path)
        {
            foreach (var side in (Side[])[this, other])
            {
                await side.ReadAsync("SELECT set_config('search_path', $1, false)", [path], _ => { }, cancellation);
            }
        }
    }

    public Task<long> CountAsync(ComparedTable table, CancellationToken cancellation) =>
        GuardAsync(() => connection.ScalarAsync<long>(table.Count, cancellation));

    public Task RunAsync(string sql, CancellationToken cancellation) => ReadAsync(sql, [], _ => { }, cancellation);

    /// <summary>Waits for the table's writers, and keeps new ones out. False leaves the transaction aborted.</summary>
    public Task<bool> TryLockAsync(ComparedTable table, CancellationToken cancellation) => GuardAsync(async () =>
    {
        try
        {
            await connection.ExecuteAsync($"LOCK TABLE ONLY {table.Name} IN SHARE MODE", cancellation);
            return true;
        }
        catch (PostgresException e) when (e.SqlState
            is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected)
        {
            return false;
        }
    });

    /// <summary>Whether the table has another file than in the transaction's snapshot, which may then see none of its rows.</summary>
    public Task<bool> WasTruncatedAsync(ComparedTable table, CancellationToken cancellation) =>
        GuardAsync(() => connection.ScalarAsync<bool>(
            "SELECT relfilenode <> pg_catalog.pg_relation_filenode(oid) FROM pg_catalog.pg_class WHERE oid = $1::text::regclass",
            cancellation, table.Name));

    /// <summary>Hands over each row as it arrives.</summary>
    /// <returns>How many there were.</returns>
    public Task<long> ReadAsync(string sql, object[] arguments, Action<NpgsqlDataReader> take, CancellationToken cancellation) =>
        GuardAsync(async () =>
        {
            await using var command = connection.Command(sql, arguments);
            await using var reader = await command.ExecuteReaderAsync(cancellation);
            long rows = 0;
            try
            {
                for (; await reader.ReadAsync(cancellation); rows++)
                {
                    take(reader);
                }
            }
            catch (OperationCanceledException)
            {
                // Closing the reader would otherwise read the rest of the table.
                command.Cancel();
                throw;
            }

            return rows;
        });

    /// <summary>Reads a column that holds a row's hash.</summary>
    public static long Hash(NpgsqlDataReader row, int column) => BitConverter.ToInt64(row.GetFieldValue<byte[]>(column));

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private async Task<T> GuardAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new CliException(
                $"User \"{connection.UserName}\" cannot read all rows in database \"{connection.Database}\" of {server} "
                + $"({e.MessageText})", "it needs SELECT on every table, and BYPASSRLS where policies apply to it.",
                inner: e);
        }
        catch (NpgsqlException e)
        {
            throw server.Failure(e, connection.Database);
        }
    }
}
