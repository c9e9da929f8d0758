using System.Globalization;
using System.Text.Json;
using Npgsql;
using Redoubt.Compute.Configuration;
using Redoubt.Control.Postgres;
using Redoubt.Postgres;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Makes the roles, databases and extensions that the manifest declares, and keeps logins, memberships, passwords and owners as it says. What is declared no
/// more stays: nothing is dropped.
/// </summary>
/// <param name="options">Names the files.</param>
/// <param name="login">The way into other databases.</param>
public sealed class Declarations(ComputeOptions options, AgentLogin login)
{
    /// <summary>A prepared transaction may hold its locks for ever, and the server is not ready before this is done.</summary>
    private const string LockTimeout = "SET lock_timeout = '2s'";

    /// <summary>True when there is nothing to do and nothing to tell.</summary>
    public bool AreNone => Read() is ({ Roles: null or [], Databases: null or [] }, "");

    /// <summary>Does what is not so yet.</summary>
    /// <returns>What a person has to put right; empty when nothing is.</returns>
    public async Task<string> ApplyAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var (declared, unreadable) = Read();
        if (unreadable.Length > 0)
        {
            return unreadable;
        }

        await AskAsync(connection, LockTimeout, cancellationToken).ConfigureAwait(false);
        var problems = new List<string>();
        foreach (var role in declared.Roles ?? [])
        {
            await TryAsync($"role '{role.Name}'", () => KeepAsync(connection, role, problems, cancellationToken), problems).ConfigureAwait(false);
        }

        foreach (var role in declared.Roles ?? [])
        {
            foreach (string group in role.MemberOf ?? [])
            {
                await TryAsync($"role '{role.Name}'", () => JoinAsync(connection, role.Name, group, cancellationToken), problems).ConfigureAwait(false);
            }
        }

        foreach (var database in declared.Databases ?? [])
        {
            await TryAsync($"database '{database.Name}'", () => KeepAsync(connection, database, cancellationToken), problems).ConfigureAwait(false);
            await TryAsync($"database '{database.Name}'", () => ExtendAsync(connection, database, problems, cancellationToken), problems).ConfigureAwait(false);
        }

        return string.Join(' ', problems);
    }

    private (DeclaredObjects Declared, string Problem) Read()
    {
        var nothing = new DeclaredObjects(null, null);
        try
        {
            return (File.Exists(options.DeclaredFile) ? DeclaredObjects.Parse(File.ReadAllText(options.DeclaredFile)) : nothing, "");
        }
        catch (JsonException e)
        {
            return (nothing, $"{options.DeclaredFile} cannot be parsed: {e.Message}");
        }
    }

    private static async Task TryAsync(string what, Func<Task> attempt, List<string> problems)
    {
        try
        {
            await attempt().ConfigureAwait(false);
        }
        catch (Npgsql.PostgresException e)
        {
            problems.Add($"The {what} is not as declared: {e.MessageText}.");
        }
    }

    private async Task KeepAsync(NpgsqlConnection connection, DeclaredObjects.Role role, List<string> problems, CancellationToken cancellationToken)
    {
        string name = Quote.Name(role.Name), can = role.Login ? "LOGIN" : "NOLOGIN";
        switch (await AskAsync(connection, "SELECT rolcanlogin::text FROM pg_catalog.pg_roles WHERE rolname = $1", cancellationToken, role.Name).ConfigureAwait(false))
        {
            case null:
                await AskAsync(connection, $"CREATE ROLE {name} {can}", cancellationToken).ConfigureAwait(false);
                break;
            case var now when (now == "true") != role.Login:
                await AskAsync(connection, $"ALTER ROLE {name} {can}", cancellationToken).ConfigureAwait(false);
                break;
        }

        if (role.Login && options.RolePasswordsDir is { } folder)
        {
            await Accounts.SetFromFileAsync(connection, role.Name, Path.Combine(folder, role.Name), problems, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task JoinAsync(NpgsqlConnection connection, string role, string group, CancellationToken cancellationToken)
    {
        const string members = "SELECT 'yes' FROM pg_catalog.pg_auth_members m JOIN pg_catalog.pg_roles r ON r.oid = m.member JOIN pg_catalog.pg_roles g ON g.oid = m.roleid "
            + "WHERE r.rolname = $1 AND g.rolname = $2 LIMIT 1";
        if (await AskAsync(connection, members, cancellationToken, role, group).ConfigureAwait(false) is null)
        {
            await AskAsync(connection, $"GRANT {Quote.Name(group)} TO {Quote.Name(role)}", cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task KeepAsync(NpgsqlConnection connection, DeclaredObjects.Database database, CancellationToken cancellationToken)
    {
        string name = Quote.Name(database.Name);
        string? owner = await AskAsync(
            connection, "SELECT pg_catalog.pg_get_userbyid(datdba)::text FROM pg_catalog.pg_database WHERE datname = $1", cancellationToken, database.Name).ConfigureAwait(false);
        if (owner is null)
        {
            await AskAsync(connection, $"CREATE DATABASE {name}{(database.Owner is { } first ? $" OWNER {Quote.Name(first)}" : "")}", cancellationToken).ConfigureAwait(false);
        }
        else if (database.Owner is { } wanted && wanted != owner)
        {
            await AskAsync(connection, $"ALTER DATABASE {name} OWNER TO {Quote.Name(wanted)}", cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Each extension by itself: one that is missing does not keep the next from being made.</summary>
    private async Task ExtendAsync(NpgsqlConnection connection, DeclaredObjects.Database database, List<string> problems, CancellationToken cancellationToken)
    {
        if (database.Extensions is not { Count: > 0 } extensions
            || await AskAsync(connection, "SELECT 'yes' FROM pg_catalog.pg_database WHERE datname = $1", cancellationToken, database.Name).ConfigureAwait(false) is null)
        {
            return;
        }

        await using var inside = await login.OpenInAsync(database.Name, cancellationToken).ConfigureAwait(false);
        var missing = new List<string>();
        foreach (string extension in extensions)
        {
            if (await AskAsync(inside, "SELECT 'yes' FROM pg_catalog.pg_extension WHERE extname = $1", cancellationToken, extension).ConfigureAwait(false) is null)
            {
                missing.Add(extension);
            }
        }

        foreach (string extension in missing)
        {
            // Its objects go where a person's CREATE EXTENSION would put them. One before it may have brought it along.
            string create = $"{LockTimeout}; SET search_path = public; CREATE EXTENSION IF NOT EXISTS {Quote.Name(extension)} CASCADE";
            await TryAsync($"database '{database.Name}'", () => AskAsync(inside, create, cancellationToken), problems).ConfigureAwait(false);
        }
    }

    /// <summary>Runs a statement; the first value as text, null when there is none.</summary>
    private static async Task<string?> AskAsync(NpgsqlConnection connection, string sql, CancellationToken cancellationToken, params string[] arguments)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        foreach (string argument in arguments)
        {
            command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = argument });
        }

        return Convert.ToString(await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false), CultureInfo.InvariantCulture) is { Length: > 0 } text ? text : null;
    }
}
