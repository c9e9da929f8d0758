using System.Globalization;
using Npgsql;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Physical;

/// <summary>
/// Watches the databases of the source that take logins after a physical cutover: the one that its operator needs, and those that release
/// 0.4.0 has fenced with triggers. All state is in a setting of each: <c>NAME watched ROWS FILES</c>.
/// </summary>
internal static class ClosedSource
{
    internal const string State = Scope.OwnSchema + ".fence";

    private const string States = $"""
        SELECT datname::text, substr(setting, strpos(setting, ' ') + 1) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase,
          unnest(setconfig) setting WHERE split_part(setting, ' ', 1) = '{State}=' || $1 ORDER BY 1
        """;

    /// <summary>Whether a warning is a <see cref="SourceClosure.Notice"/> whose statements also reset the setting.</summary>
    public static bool IsAnnouncedIn(string warning) => warning.Contains(State, StringComparison.Ordinal);

    /// <summary>Looks for writes, and returns the warnings. It does nothing once the user has reopened the source.</summary>
    public static async Task<List<string>> TendAsync(PhysicalSource source, CancellationToken cancellation)
    {
        List<string> warnings = [];
        await using var server = await source.OpenAsync(cancellation);
        if (await SourceClosure.FindAsync(source, server, cancellation) is not { } closure)
        {
            return warnings;
        }

        await server.ExecuteAsync("SET synchronous_commit = local", cancellation);
        var states = await server.TableAsync(States, cancellation, source.Name);
        foreach (string[] row in states.Append([closure.Database, "open"]).DistinctBy(row => row[0]))
        {
            await using var old = await source.Server.OpenAsync(row[0], cancellation);
            var (writes, files) = (await SourceWrites.CountAsync(old, cancellation), await SourceWrites.FilesAsync(old, cancellation));
            string[] state = row[1].Split(' ');
            long[] numbers = [.. state.Skip(1).Select(number => long.Parse(number, CultureInfo.InvariantCulture))];
            string alter = $"ALTER DATABASE {Quote.Name(row[0])}";
            string watch = $"{alter} {Set(FormattableString.Invariant($"watched {writes} {files}"))}";
            if (state[0] == "open")
            {
                await server.RunAsync(watch, cancellation);
            }
            else if (numbers is [var rows, var before] && (SourceWrites.HasGrown(rows, writes) || before != files))
            {
                warnings.Add(SourceWrites.Warning(row[0]));
            }
        }

        return warnings;

        string Set(string state) => $"SET {State} = '{source.Name} {state}'";
    }
}
