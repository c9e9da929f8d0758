using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Control.Branches;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Logical;

/// <summary>One section of <c>pg_dump</c>'s output, as statements.</summary>
internal sealed partial class SchemaDump(ImportRun run, List<string> statements)
{
    private static readonly string[] AlreadyThere =
        [PostgresErrorCodes.DuplicateTable, PostgresErrorCodes.DuplicateObject, PostgresErrorCodes.InvalidTableDefinition];

    public string CreateDatabase => statements.Find(IsCreateDatabase)!;

    /// <summary>The database, and all that comes before its rows.</summary>
    public static Task<SchemaDump> TablesAsync(ImportRun run, DatabaseRecord database, string snapshot, CancellationToken cancellation) =>
        ReadAsync(run, database, ["--section=pre-data", "--create", $"--snapshot={snapshot}"], cancellation);

    /// <summary>Indexes, constraints, triggers and policies; without a snapshot, as they are now.</summary>
    public static Task<SchemaDump> IndexesAsync(ImportRun run, DatabaseRecord database, string? snapshot, CancellationToken cancellation) =>
        ReadAsync(
            run, database, snapshot is null ? ["--section=post-data"] : ["--section=post-data", $"--snapshot={snapshot}"], cancellation);

    /// <summary>Commits each statement by itself, because one transaction could not lock all tables of a large schema.</summary>
    /// <param name="target">In the new database. Its settings are those of a restore afterwards.</param>
    /// <param name="pins">Each is applied as soon as its function exists.</param>
    /// <param name="resumes">An earlier run has created some of the objects.</param>
    /// <param name="cancellation">Ends the present statement.</param>
    public async Task RestoreAsync(
        NpgsqlConnection target, List<(string Function, Hold Hold)> pins, bool resumes, CancellationToken cancellation)
    {
        foreach (string statement in statements.Where(s => !IsCreateDatabase(s)))
        {
            if (target.PostgreSqlVersion.Major < 17 && statement == "SET transaction_timeout = 0")
            {
                continue;
            }

            try
            {
                await target.RunAsync(target.PostgreSqlVersion.Major < 17 ? Maintain().Replace(statement, "") : statement, cancellation);
            }
            catch (PostgresException e) when (resumes && AlreadyThere.Contains(e.SqlState))
            {
                // pg_dump names every object, so this is the same one.
            }
            catch (PostgresException e) when (!e.IsTransient && (Setting().IsMatch(statement)
                || (e.SqlState == PostgresErrorCodes.InsufficientPrivilege && OwnerOrComment().IsMatch(statement))))
            {
                run.Warn($"\"{Start(statement)}\" failed in database \"{target.Database}\" of the target: {e.MessageText}.");
            }
            catch (PostgresException e) when (!e.IsTransient)
            {
                throw new MigrationException(
                    $"\"{Start(statement)}\" fails in database \"{target.Database}\" of the target: {e.MessageText}.", e);
            }

            if (pins.Count > 0 && statement.StartsWith("CREATE FUNCTION ", StringComparison.Ordinal))
            {
                foreach (var pin in pins.FindAll(p => statement.AsSpan(16).StartsWith(p.Function.AsSpan(0, p.Function.IndexOf('(') + 1))))
                {
                    if (await target.TryAsync(pin.Hold.Apply, cancellation) is null)
                    {
                        pins = pins.FindAll(other => other != pin);
                    }
                }
            }
        }
    }

    private static bool IsCreateDatabase(string statement) => statement.StartsWith("CREATE DATABASE ", StringComparison.Ordinal);

    /// <summary>It ends before any string: that of a user mapping is a password.</summary>
    private static string Start(string statement) => string.Concat(statement.TakeWhile(c => c is not ('\n' or '\'')).Take(120)).TrimEnd();

    private static async Task<SchemaDump> ReadAsync(
        ImportRun run, DatabaseRecord database, string[] section, CancellationToken cancellation)
    {
        var source = run.Source;
        string conninfo = $"{source.Conninfo(database.Name)} application_name={Endpoint.ApplicationName} connect_timeout=15 "
            + "options='-c standard_conforming_strings=on -c role=none -c statement_timeout=0 -c idle_session_timeout=0'";
        string[] arguments =
        [
            .. section, "--schema-only", "--no-blobs", "--no-subscriptions", "--no-tablespaces", "--encoding=UTF8", "--no-password",
            conninfo,
        ];
        var (status, error, output) = await run.Host.DumpAsync(arguments, source.Uri?.Password, cancellation);
        return status == 0
            ? new SchemaDump(run, [.. ScriptText.SplitDump(output).Where(statement => !Own().IsMatch(statement))])
            : throw new MigrationException($"pg_dump fails for database \"{database.Name}\": {error.Trim().ReplaceLineEndings(" ")}");
    }

    [GeneratedRegex(@"^(?:(?:CREATE|ALTER) PUBLICATION|GRANT CONNECT ON DATABASE .* TO) redoubt_import_")]
    private static partial Regex Own();

    [GeneratedRegex(@"^ALTER (?:ROLE .* IN )?DATABASE .* SET ")]
    private static partial Regex Setting();

    [GeneratedRegex("(?<=^(?:GRANT|ALTER DEFAULT PRIVILEGES .* GRANT) [A-Z,]+),MAINTAIN")]
    private static partial Regex Maintain();

    [GeneratedRegex(@"^(?:COMMENT ON |ALTER .* OWNER TO )")]
    private static partial Regex OwnerOrComment();
}
