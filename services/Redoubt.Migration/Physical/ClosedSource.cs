using System.Globalization;
using Npgsql;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;

namespace Redoubt.Migration.Physical;

/// <summary>
/// The source after a physical cutover. Its databases admit clients again, behind a <see cref="Fence"/>, because libpq tries no other host
/// after a refused login. All state is in a setting of each database: <c>NAME closed LIMIT</c>, then <c>NAME watched ROWS FILES</c>.
/// </summary>
internal static class ClosedSource
{
    internal const string State = Scope.OwnSchema + ".fence";

    private const string States = $"""
        SELECT datname::text, substr(setting, strpos(setting, ' ') + 1) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase,
          unnest(setconfig) setting WHERE split_part(setting, ' ', 1) = '{State}=' || $1 ORDER BY 1
        """;

    /// <summary>
    /// A subscription would take its changes from the cluster's copy, and a scheduler would run its jobs a second time. A template's
    /// copies would have its fence.
    /// </summary>
    private const string Closed = """
        SELECT datname::text, datconnlimit::text, (EXISTS (SELECT FROM pg_subscription WHERE subdbid = d.oid AND subenabled)
          OR datname = current_setting('cron.database_name', true))::text
        FROM pg_database d WHERE NOT datallowconn AND NOT datistemplate AND xmin::text = $1 ORDER BY 1
        """;

    /// <summary>Whether a warning is a <see cref="SourceClosure.Notice"/> whose statements undo all this.</summary>
    public static bool IsAnnouncedIn(string warning) => warning.Contains(State, StringComparison.Ordinal);

    /// <summary>Takes the steps that are left, and looks for writes. It does nothing once the user has reopened the source.</summary>
    /// <returns>What the user must know.</returns>
    /// <exception cref="MigrationException">The source cannot be reached.</exception>
    /// <exception cref="NpgsqlException">A statement fails.</exception>
    public static async Task<List<string>> TendAsync(PhysicalSource source, CancellationToken cancellation)
    {
        List<string> warnings = [];
        await using var server = await source.OpenAsync(cancellation);
        if (await SourceClosure.FindAsync(source, server, cancellation) is not { } closure)
        {
            return warnings;
        }

        await server.ExecuteAsync("SET synchronous_commit = local", cancellation);
        foreach (string[] row in await server.TableAsync(Closed, cancellation, closure.Xid.ToString(CultureInfo.InvariantCulture)))
        {
            string alter = $"ALTER DATABASE {Quote.Name(row[0])}";
            string[] open =
                ["ALLOW_CONNECTIONS true CONNECTION LIMIT 0", "SET default_transaction_read_only = on", Set($"closed {row[1]}")];
            if (row[2] == "true")
            {
                warnings.Add($"Database \"{row[0]}\" of the source refuses logins, so that its subscriptions and jobs stay stopped; "
                    + "name only the cluster in its clients' connection strings.");
            }
            else
            {
                await server.CommitAsync(open.Select(change => $"{alter} {change}"), cancellation);
            }
        }

        // The database that has stayed open is only watched, because the source's operator writes there.
        var states = await server.TableAsync(States, cancellation, source.Name);
        foreach (string[] row in states.Append([closure.Database, "open"]).DistinctBy(row => row[0]))
        {
            await using var old = await source.Server.OpenAsync(row[0], cancellation);
            var (writes, files) = (await SourceWrites.CountAsync(old, cancellation), await SourceWrites.FilesAsync(old, cancellation));
            string[] state = row[1].Split(' ');
            long[] numbers = [.. state.Skip(1).Select(number => long.Parse(number, CultureInfo.InvariantCulture))];
            string alter = $"ALTER DATABASE {Quote.Name(row[0])}";
            string watch = $"{alter} {Set(FormattableString.Invariant($"watched {writes} {files}"))}";
            if (state[0] == "closed")
            {
                await old.ExecuteAsync("SET synchronous_commit = local; SET event_triggers = off", cancellation);
                await Fence.RaiseAsync(old, admitsAdministrators: false, cancellation);
                await server.CommitAsync([watch, $"{alter} CONNECTION LIMIT {state[1]}"], cancellation);
            }
            else if (state[0] == "open")
            {
                await server.RunAsync(watch, cancellation);
            }
            else if (SourceWrites.HasGrown(numbers[0], writes) || numbers[1] != files)
            {
                warnings.Add(SourceWrites.Warning(row[0]));
            }
        }

        return warnings;

        string Set(string state) => $"SET {State} = '{source.Name} {state}'";
    }
}
