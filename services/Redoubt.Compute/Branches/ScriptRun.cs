using Npgsql;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Branches;
using Redoubt.Control.Values;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Branches;

/// <summary>Runs a branch's scripts on a server that was started with <see cref="PrivateServer"/>.</summary>
/// <remarks>
/// A script is one transaction, which first inserts a row with the script's id into a shared catalog. So wherever a crash or a child cuts
/// the WAL, the volume has the row exactly when it has the script's changes.
/// </remarks>
internal sealed class ScriptRun(ComputeOptions options, ServerFiles files, AgentLogin login, ILogger logger)
{
    /// <summary>No TCP port and no background worker of any kind. On the command line, which no file overrules.</summary>
    public static readonly IReadOnlyList<string> PrivateServer =
    [
        "-c", "listen_addresses=", "-c", "max_worker_processes=0", "-c", "max_logical_replication_workers=0", "-c", "autovacuum=off",
    ];

    private const int LongestError = 300;

    /// <returns>Why the branch stays closed; null when all scripts have committed.</returns>
    /// <exception cref="LockedOutException">No superuser may log in.</exception>
    /// <exception cref="IOException">PostgreSQL or storage has failed, not a script.</exception>
    public async Task<string?> RunAsync(IReadOnlyList<BranchScript> scripts, CancellationToken cancellation)
    {
        try
        {
            await using var connection = await login.OpenAsync(cancellation).ConfigureAwait(false);
            foreach (var script in scripts)
            {
                string find = $"SELECT label, provider FROM pg_shseclabel WHERE objoid = 0 AND classoid = 0 AND provider = {Mark(script)}";
                if ((await QueryAsync(connection, find, cancellation).ConfigureAwait(false)).Count == 0
                    && await RunAsync(script, connection, cancellation).ConfigureAwait(false) is { } error)
                {
                    return error;
                }

                // The cleanup also follows a script that committed in an earlier run, because that run may have ended before its cleanup.
                try
                {
                    await CleanUpAsync(script, connection, cancellation).ConfigureAwait(false);
                }
                catch (Npgsql.PostgresException e) when (!IsOfServer(e))
                {
                    return $"the vacuum after a script failed: {Describe(e)}";
                }
            }

            return null;
        }
        catch (Exception e) when (e is NpgsqlException or System.Net.Sockets.SocketException or TimeoutException)
        {
            throw new IOException(e.Message, e);
        }
    }

    // A security label of no object: dumps and views leave it out, and no client but a superuser can change it.
    private static string Mark(BranchScript script) => Quote.Escaped($"redoubt script {script.Id}");

    private static Task<List<(string First, string Second)>> QueryAsync(
        NpgsqlConnection connection, string sql, CancellationToken cancellation) =>
        connection.RowsAsync(sql, row => (row.GetString(0), row.GetString(1)), cancellation);

    /// <summary>Whether the server is at fault rather than the script: storage did not send a page in time, or the server stops.</summary>
    private static bool IsOfServer(Npgsql.PostgresException error) =>
        error.SqlState is PostgresErrorCodes.IoError or PostgresErrorCodes.AdminShutdown or PostgresErrorCodes.CrashShutdown
            or PostgresErrorCodes.CannotConnectNow;

    /// <summary>Omits the value that a data exception quotes, because the status shows this text.</summary>
    private static string Describe(Npgsql.PostgresException error)
    {
        string text = error.MessageText;
        if (error.SqlState.StartsWith("22", StringComparison.Ordinal) && text.IndexOf('"', StringComparison.Ordinal) is >= 0 and var quote)
        {
            int last = text.LastIndexOf('"');
            text = $"{text[..quote]}\"…\"{(last > quote && text.Length < LongestError ? text[(last + 1)..] : "")}";
        }

        text = string.Concat(text.Take(LongestError).Select(c => char.IsControl(c) ? ' ' : c));
        return $"{text} (SQLSTATE {error.SqlState})";
    }

    private async Task<string?> RunAsync(BranchScript script, NpgsqlConnection connection, CancellationToken cancellation)
    {
        string whose = string.Equals(script.Id, options.Volume, StringComparison.OrdinalIgnoreCase)
            ? $"the script of branch {UserText.Quote(options.Branch!)}"
            : $"a script that branch {UserText.Quote(options.Branch!)} has inherited";
        string place = "before its first line";
        ScriptStatement? running = null;
        try
        {
            var statements = ScriptText.Parse(script.Sql);
            await RollBackPreparedAsync(connection, cancellation).ConfigureAwait(false);
            var unmasked = await UnmaskedAsync(script, connection, cancellation).ConfigureAwait(false);
            using var session = await OpenAsync(script.Database, cancellation).ConfigureAwait(false);
            await session.RunAsync("BEGIN", cancellation).ConfigureAwait(false);
            foreach (string sql in unmasked.SelectMany(OtherDatabases.Close).Append(OtherDatabases.Reopen))
            {
                await session.RunAsync(sql, cancellation).ConfigureAwait(false);
            }

            await session.RunAsync("SET event_triggers = on", cancellation).ConfigureAwait(false); // not earlier: login triggers stay off
            await session.RunAsync($"INSERT INTO pg_catalog.pg_shseclabel VALUES (0, 0, {Mark(script)}, 'done')", cancellation)
                .ConfigureAwait(false);
            foreach (var statement in statements)
            {
                running = statement;
                await session.RunAsync(statement.Sql, statement.CopyData, cancellation).ConfigureAwait(false);
                if (!session.IsInTransaction)
                {
                    throw new InvalidOperationException($"line {statement.Line} of {whose} has ended its transaction; please report it");
                }
            }

            running = null;
            place = "at its commit";
            await session.RunAsync("SET CONSTRAINTS ALL IMMEDIATE", cancellation).ConfigureAwait(false); // deferred triggers may write
            place = "at a materialized view, which it can empty with REFRESH MATERIALIZED VIEW … WITH NO DATA";
            foreach (string sql in DerivedData.Statements)
            {
                await session.RunAsync(sql, cancellation).ConfigureAwait(false);
            }

            place = "at its commit";
            foreach (string sql in OrdinaryRole.Statements(options.AppUser).Append(DerivedData.RefuseDroppedAttributes).Append("COMMIT"))
            {
                await session.RunAsync(sql, cancellation).ConfigureAwait(false);
            }

            logger.ScriptRan(script.Id, statements.Count, UserText.Quote(script.Database));
            return null;
        }
        catch (FormatException e)
        {
            return $"{whose} is refused at {e.Message}";
        }
        catch (Npgsql.PostgresException e) when (!IsOfServer(e))
        {
            return $"{whose} failed {(running is null ? place : $"at line {running.LineAt(e.Position)}")}: {Describe(e)}";
        }
    }

    /// <summary>Removes the copies of originals that a script's own transaction cannot reach.</summary>
    private async Task CleanUpAsync(BranchScript script, NpgsqlConnection connection, CancellationToken cancellation)
    {
        const string Open = "SELECT datname::text FROM pg_database WHERE datallowconn AND datconnlimit <> -2";
        foreach (string database in await connection.TextsAsync(Open, cancellation).ConfigureAwait(false))
        {
            using var session = await OpenAsync(database, cancellation).ConfigureAwait(false);
            foreach (string sql in database == script.Database ? await VacuumsAsync().ConfigureAwait(false) : [DerivedData.ForgetShared])
            {
                await session.RunAsync(sql, cancellation).ConfigureAwait(false);
            }
        }

        async Task<List<string>> VacuumsAsync()
        {
            await using var inside = await login.OpenInAsync(script.Database, cancellation).ConfigureAwait(false);
            return [.. await inside.TextsAsync(DerivedData.Rewrites, cancellation).ConfigureAwait(false), DerivedData.Vacuum];
        }
    }

    /// <summary>The databases with originals that a script does not reach.</summary>
    private async Task<List<string>> UnmaskedAsync(BranchScript script, NpgsqlConnection connection, CancellationToken cancellation)
    {
        var unmasked = new List<string>();
        foreach (var (name, isOpen) in await QueryAsync(connection, OtherDatabases.Candidates, cancellation).ConfigureAwait(false))
        {
            if (name != script.Database && (isOpen != "true" || await HasDataAsync(name).ConfigureAwait(false)))
            {
                unmasked.Add(name);
            }
        }

        return unmasked;

        async Task<bool> HasDataAsync(string database)
        {
            await using var inside = await login.OpenInAsync(database, cancellation).ConfigureAwait(false);
            return await inside.ScalarAsync<string>(OtherDatabases.HasData, cancellation).ConfigureAwait(false) is not null;
        }
    }

    /// <summary>A script cannot see their rows, which a client could commit later, and it would wait for their locks for ever.</summary>
    private async Task RollBackPreparedAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        const string Prepared = "SELECT database::text, gid FROM pg_prepared_xacts";
        foreach (var (database, name) in await QueryAsync(connection, Prepared, cancellation).ConfigureAwait(false))
        {
            using var session = await OpenAsync(database, cancellation).ConfigureAwait(false);
            await session.RunAsync($"ROLLBACK PREPARED {Quote.Escaped(name)}", cancellation).ConfigureAwait(false);
            logger.PreparedRolledBack(UserText.Quote(name));
        }
    }

    private Task<ScriptSession> OpenAsync(string database, CancellationToken cancellation) =>
        ScriptSession.OpenAsync(files.ServerSocket, login.Role, database, cancellation);
}
