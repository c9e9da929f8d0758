using Npgsql;
using Redoubt.Control.History;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>
/// Brings one table of a past state into the live database, in one transaction: as a new table (<see cref="TableCreation"/>), or as the
/// rows of the present one (<see cref="TableReplacement"/>). The past state is changed on the way.
/// </summary>
internal sealed class TableRecovery(Sessions sessions, HistoryRequest request, CancellationToken cancellation)
{
    /// <summary>FirstNormalObjectId (access/transam.h).</summary>
    private const uint FirstUserOid = 16384;

    private readonly RecoveryReport _report = new();

    /// <summary>Recovers the request's table.</summary>
    /// <param name="past">Is of no use afterwards.</param>
    /// <param name="live">The same database now.</param>
    /// <param name="request">Has the table, and <c>--as</c> or <c>--replace</c>.</param>
    /// <param name="host">The cluster.</param>
    /// <param name="cancellation">Rolls back.</param>
    /// <exception cref="HistoryException">It is refused, and the live database is unchanged.</exception>
    public static async Task<RecoveryReport> RunAsync(
        Database past, Database live, HistoryRequest request, IRecoveryHost host, CancellationToken cancellation)
    {
        await using var sessions = await Sessions.OpenAsync(past, live, cancellation);
        try
        {
            return await new TableRecovery(sessions, request, cancellation).RecoverAsync(host);
        }
        catch (HistoryException e) when (sessions.IsBytes)
        {
            throw new HistoryException(sessions.ToUser(e.Message), e);
        }
        catch (PostgresException e) when (e.InvariantSeverity == "ERROR")
        {
            string advice = e.SqlState[..2] switch
            {
                "40" or "55" => "end the transactions that hold its locks, and run the command again",
                "22" or "23" when request.Replace => "recover a copy with --as NAME",
                _ => "correct that, or read the rows in a branch at that point",
            };
            string detail = e.Detail is { Length: < 200 } text ? $": {text.TrimEnd('.')}" : "";
            throw new HistoryException(
                $"Table {request.Table} was not recovered ({sessions.ToUser(e.MessageText + detail)}); {advice}.", e);
        }
    }

    /// <summary>Whether a database has something of that name.</summary>
    public static async Task<bool> HasAsync(Database past, string table, CancellationToken cancellation)
    {
        await using var connection = await past.OpenAsync(cancellation);
        try
        {
            var (schema, name) = await Relation.ParseAsync(connection, table, cancellation);
            return await connection.ScalarAsync<bool>(
                """
                SELECT EXISTS (SELECT FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
                  WHERE relname = $2::name AND $1::name IN ('', nspname) AND relpersistence <> 't' AND nspname <> 'information_schema')
                """,
                cancellation, schema ?? "", name);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UntranslatableCharacter)
        {
            return false; // its encoding has no such name
        }
    }

    private async Task<RecoveryReport> RecoverAsync(IRecoveryHost host)
    {
        await sessions.ConfigureAsync(cancellation);
        var (source, present) = await FindAsync();
        _report.Source = source.Display;
        var family = await Family.ReadAsync(sessions.Past, source.Oid, cancellation);
        if (family.Members.FirstOrDefault(table => table is { IsUnlogged: true, Kind: 'r' }) is { } unlogged)
        {
            throw new HistoryException(
                $"Table {unlogged.Display} is unlogged, so the history does not have its rows; "
                + (unlogged == family.Root ? "load them again from their source." : "recover each other partition or child by itself."));
        }

        bool replaces = request.Replace && present is { IsTable: true };
        var (schema, name) = replaces ? default : await NewNameAsync(source, present);
        var survivor = await Relation.FindAsync(sessions.Live, source.Oid, cancellation);
        if (survivor is null)
        {
            _report.Dependents.AddRange(await Dependents.FindAsync(sessions, family, cancellation));
        }
        else if (survivor != present && (present is null || replaces))
        {
            _report.Notes.Add($"Table {source.Display} has been renamed to {survivor.Display}, which stays as it is.");
        }
        else if (replaces)
        {
            _report.Notes.AddRange(await Dependents.OfRowsAsync(sessions, family, cancellation));
        }

        await Renames.FollowLabelsAsync(sessions, cancellation);
        await Sequences.CatchUpAsync(sessions, family, host, _report, cancellation);
        var unlinked = await LargeObjects.FindAsync(sessions, family, _report, cancellation);
        await (replaces
            ? new TableReplacement(sessions, _report, cancellation).RunAsync(family, present!)
            : new TableCreation(sessions, _report, cancellation).RunAsync(family, schema, name, isCopy: request.As is not null));
        await LargeObjects.CopyAsync(sessions, unlinked, _report, cancellation);
        if (replaces)
        {
            // Under the lock, and after a flush for asynchronous commits, the saved state has every row that is being deleted.
            await sessions.Live.ExecuteAsync("SELECT pg_logical_emit_message(false, 'redoubt.recover', '', true)", cancellation);
            _report.WayBack = await host.KeepPresentAsync(cancellation);
        }

        await sessions.Live.ExecuteAsync("COMMIT", cancellation);
        _report.Convert(sessions.ToUser);
        return _report;
    }

    /// <summary>The table by the name that it had, or else by the one that it has now, and the live relation of that name.</summary>
    private async Task<(Relation Source, Relation? Present)> FindAsync()
    {
        string text = sessions.FromUser(request.Table!);
        var source = await Relation.ResolveAsync(sessions.Past, text, cancellation);
        var present = source is null
            ? await Relation.ResolveAsync(sessions.Live, text, cancellation)
            : await Relation.FindAsync(sessions.Live, source.Schema, source.Name, cancellation);
        source ??= present is null ? null : await Relation.FindAsync(sessions.Past, present.Oid, cancellation);
        return source switch
        {
            null => throw new HistoryException(
                $"Table {text} did not exist in database {SqlText.Name(sessions.PastDatabase.Name)} at that point; "
                + $"{request.Advice("history")} shows when it was created or dropped."),
            { IsTable: false } => throw new HistoryException(
                $"{source.Display} was {(source.Kind == "index" ? "an" : "a")} {source.Kind}, and only tables can be recovered; "
                + "name a table, or read its definition in a branch at that point."),
            { Oid: < FirstUserOid } => throw new HistoryException($"{source.Display} is a system catalog; name one of your own tables."),
            _ => (source, present),
        };
    }

    private async Task<(string Schema, string Name)> NewNameAsync(Relation source, Relation? present)
    {
        if (request.As is null && present is { IsTable: true })
        {
            throw new HistoryException(
                $"Table {present.Display} exists; add --as NAME to recover a copy beside it, or --replace to replace its rows.");
        }

        var (schema, name) = request.As is null
            ? (source.Schema, source.Name) : await Relation.ParseAsync(sessions.Live, sessions.FromUser(request.As), cancellation);
        schema ??= source.Schema;
        if (await sessions.Live.ScalarAsync<bool>("SELECT $1::name::text <> $1", cancellation, name))
        {
            throw new HistoryException($"The name {SqlText.Name(name)} is longer than PostgreSQL's 63 bytes; give a shorter one to --as.");
        }

        if (schema != source.Schema && !await sessions.Live.ScalarAsync<bool>(
            "SELECT EXISTS (SELECT FROM pg_namespace WHERE nspname = $1 AND NOT starts_with(nspname, 'pg_'))", cancellation, schema))
        {
            throw new HistoryException($"There is no schema {SqlText.Name(schema)} for tables; create it, or give another one to --as.");
        }

        return await NewNames.HolderAsync(sessions, schema, name, cancellation) is { } holder
            ? throw new HistoryException($"The name is taken by {holder}; give a free one with --as NAME.")
            : (schema, name);
    }
}
