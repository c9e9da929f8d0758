using System.Security.Cryptography;
using System.Text;
using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Declared;

/// <summary>Runs a database's <c>postInitSQL</c> exactly once, and only if this volume has created the database for it.</summary>
/// <remarks>
/// A row of <c>pg_shseclabel</c> that describes no object holds the state. It names the database's OID, and is committed before the
/// database exists, with the label <c>pending VOLUME</c>. The statements' own transaction changes that to <c>ran HASH</c>. So wherever a
/// crash or a restore cuts the WAL, the row tells whether they have run. Dumps leave such rows out, and a major upgrade keeps them.
/// </remarks>
internal sealed class PostInitSql(DeclarationPass pass, string volume)
{
    private const string Prefix = "redoubt init ";
    private const string Pending = "pending ", Ran = "ran ";
    private const string OfNoObject = "objoid = 0 AND classoid = 0";
    private const string OfDatabase = $"{OfNoObject} AND provider = (SELECT '{Prefix}' || oid {DeclaredDatabases.Row})";

    /// <summary>The statement that makes the <c>postInitSQL</c> of a database of a new cluster due.</summary>
    public static string MarkNew(string database, string volume) =>
        $"INSERT INTO pg_catalog.pg_shseclabel SELECT 0, 0, '{Prefix}' || oid, {Quote.Escaped(Pending + volume)} "
        + $"FROM pg_catalog.pg_database WHERE datname = {Quote.Escaped(database)}";

    /// <summary>Marks an unused OID for the next <c>CREATE DATABASE</c>. A database that somebody else creates gets another.</summary>
    public async Task<string> ReserveOidAsync()
    {
        const string Insert = $"""
            INSERT INTO pg_catalog.pg_shseclabel
            VALUES (0, 0, '{Prefix}' || pg_catalog.pg_nextoid('pg_catalog.pg_database', 'oid', 'pg_catalog.pg_database_oid_index'), $1)
            RETURNING provider
            """;
        string? provider = await pass.ReadAsync(Insert, Pending + volume);
        return provider![Prefix.Length..];
    }

    /// <summary>Runs the statements if they are due, and reports those that never will.</summary>
    public async Task RunAsync(DeclaredObjects.Database database)
    {
        if (database.PostInitSql is not [_, ..] statements)
        {
            return;
        }

        string done = Ran + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', statements))));
        string? label = await pass.ReadAsync($"SELECT label FROM pg_catalog.pg_shseclabel WHERE {OfDatabase}", database.Name);
        if (label == Pending + volume)
        {
            await pass.InsideAsync(database.Name, session => RunInAsync(session, database.Name, statements, done));
        }
        else if (label != done)
        {
            string state = label?.StartsWith(Ran, StringComparison.Ordinal) == true ? "has changed since it ran" : "has not run";
            pass.Refuse(
                DeclaredDatabases.Describe(database.Name),
                $"its postInitSQL {state}, and runs only when Redoubt creates a database; run it by SQL if needed, and remove the field");
        }
    }

    /// <summary>Deletes the rows of databases that do not exist, and the pending ones whose statements the manifest has lost.</summary>
    public async Task ForgetAsync(IReadOnlyList<DeclaredObjects.Database> databases)
    {
        const string All = $"""
            SELECT provider, label, datname::text
            FROM pg_catalog.pg_shseclabel LEFT JOIN pg_catalog.pg_database d ON provider = '{Prefix}' || d.oid
            WHERE {OfNoObject} AND pg_catalog.starts_with(provider, '{Prefix}')
            """;
        foreach (string[] row in await pass.Connection.TableAsync(All, pass.Cancellation))
        {
            string name = row[2];
            bool isPending = row[1].StartsWith(Pending, StringComparison.Ordinal);
            if (name.Length == 0 || (isPending && !databases.Any(database => database.Name == name && database.PostInitSql is [_, ..])))
            {
                await pass.ExecuteAsync($"DELETE FROM pg_catalog.pg_shseclabel WHERE {OfNoObject} AND provider = $1", row[0]);
            }
        }
    }

    /// <summary>A failure leaves the transaction open, and the end of the session rolls it back.</summary>
    private async Task RunInAsync(NpgsqlConnection session, string database, IReadOnlyList<string> statements, string done)
    {
        const string Claim = $"UPDATE pg_catalog.pg_shseclabel SET label = $2 WHERE {OfDatabase} AND label = $3 RETURNING label";
        var cancellation = pass.Cancellation;
        await session.ExecuteAsync("BEGIN", cancellation);

        // The row changes first, because a statement may switch to a role that cannot change it.
        if (await session.ScalarAsync<string>(Claim, cancellation, database, done, Pending + volume) is null)
        {
            return;
        }

        await session.ExecuteAsync("SET search_path = \"$user\", public; SET event_triggers = on", cancellation);
        string step = "";
        try
        {
            foreach (var (index, statement) in statements.Index())
            {
                // EXECUTE refuses COMMIT and ROLLBACK, with which a part of the statements could run twice, or never.
                step = $"postInitSQL[{index}]";
                await session.ExecuteAsync($"DO {Quote.Escaped($"BEGIN EXECUTE {Quote.Escaped(statement)}; END")}", cancellation);
            }

            step = "the commit of postInitSQL";
            await session.ExecuteAsync("COMMIT", cancellation);
        }
        catch (PostgresException e)
        {
            pass.Refuse(
                DeclaredDatabases.Describe(database),
                $"{step} failed: {e.MessageText}; correct it, and all statements run again as one transaction");
        }
    }
}
