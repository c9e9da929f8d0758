using System.Text;
using Npgsql;
using Redoubt.Compute.Configuration;
using Redoubt.Postgres;
using Redoubt.Postgres.Scram;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Sets the passwords of the superuser and of the application's role as their files have them. They travel as SCRAM verifiers, and only when they are not
/// in force already. The superuser is the role with OID 10 whatever its name, the application's the one that carries <see cref="Mark"/>.
/// </summary>
public sealed class Accounts(ComputeOptions options)
{
    /// <summary>Comment on the application's role, made with the cluster.</summary>
    public const string Mark = Redoubt.Control.Postgres.AppRole.Mark;

    private const string SuperuserRow = "oid = 10";
    private const string MarkedRow =
        "oid = (SELECT min(objoid) FROM pg_catalog.pg_shdescription WHERE classoid = 'pg_catalog.pg_authid'::pg_catalog.regclass AND description = $1)";

    /// <summary>True when a password is configured. An empty file stands for one that may come later.</summary>
    public bool AreConfigured =>
        IsGiven(options.SuperuserPasswordFile) || (options.AppUser is not null && IsGiven(options.AppPasswordFile));

    /// <summary>Sets what is not in force.</summary>
    /// <returns>What a person has to put right; empty when nothing is.</returns>
    /// <exception cref="PostgresException">A branch would keep a password of its parent.</exception>
    public async Task<string> ApplyAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var problems = new List<string>();
        if (options.SuperuserPasswordFile is { } superuserFile && Password(superuserFile) is { } superuserPassword
            && await FindAsync(connection, SuperuserRow, null, cancellationToken).ConfigureAwait(false) is { } superuser)
        {
            if (superuser.IsShutOut)
            {
                await ExecuteAsync(connection, $"ALTER ROLE {Quote.Name(superuser.Name)} LOGIN CONNECTION LIMIT -1 VALID UNTIL 'infinity'", cancellationToken).ConfigureAwait(false);
            }

            await SetOwnAsync(superuser, superuserPassword).ConfigureAwait(false);
        }

        if (options.AppUser is { } user && options.AppPasswordFile is { } file && Password(file) is { } password)
        {
            var role = await FindAppAsync(connection, user, cancellationToken).ConfigureAwait(false);
            if (role is null)
            {
                problems.Add($"There is no role '{user}' whose password {file} could be; make it with CREATE ROLE, or leave the password out.");
            }
            else
            {
                await SetOwnAsync(role, password).ConfigureAwait(false);
            }
        }

        return string.Join(' ', problems);

        async Task SetOwnAsync(Role role, byte[] password)
        {
            await SetAsync(connection, role, password, problems, cancellationToken).ConfigureAwait(false);
            if (options.Branch is not null && problems.Count > 0)
            {
                throw new PostgresException(problems[0]);
            }
        }
    }

    /// <summary>Puts the password of a file in force for a role, unless it is; a file that is not there, or holds none, leaves the role alone.</summary>
    internal static async Task SetFromFileAsync(NpgsqlConnection connection, string name, string file, List<string> problems, CancellationToken cancellationToken)
    {
        if (File.Exists(file) && Password(file) is { } password && await FindAsync(connection, "rolname = $1", name, cancellationToken).ConfigureAwait(false) is { } role)
        {
            await SetAsync(connection, role, password, problems, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The roles that would get another password if this server were the primary. It only reads.</summary>
    internal async Task<List<string>> DifferingAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        List<(Role? Role, string? File)> given =
        [
            (await FindAsync(connection, SuperuserRow, null, cancellationToken).ConfigureAwait(false), options.SuperuserPasswordFile),
            (options.AppUser is { } user ? await FindAppAsync(connection, user, cancellationToken).ConfigureAwait(false) : null, options.AppPasswordFile),
        ];
        foreach (string file in Directory.Exists(options.RolePasswordsDir) ? Directory.GetFiles(options.RolePasswordsDir) : [])
        {
            given.Add((await FindAsync(connection, "rolname = $1", Path.GetFileName(file), cancellationToken).ConfigureAwait(false), file));
        }

        var differing = new List<string>();
        foreach (var (role, file) in given)
        {
            if (role is not null && file is not null && Password(file) is { } password
                && await NewVerifierAsync(connection, role, password, cancellationToken).ConfigureAwait(false) is not null)
            {
                differing.Add(role.Name);
            }
        }

        return differing;
    }

    private static async Task<Role?> FindAppAsync(NpgsqlConnection connection, string user, CancellationToken cancellationToken) =>
        await FindAsync(connection, MarkedRow, Mark, cancellationToken).ConfigureAwait(false)
        ?? await FindAsync(connection, "rolname = $1", user, cancellationToken).ConfigureAwait(false);

    private static bool IsGiven(string? file) => file is not null && new FileInfo(file) is not { Exists: true, Length: 0 };

    private static byte[]? Password(string file)
    {
        byte[] contents = File.ReadAllBytes(file);
        int length = contents.AsSpan().TrimEnd("\r\n"u8).Length;
        return length == 0 ? null : contents[..length];
    }

    /// <returns>Null when the password is in force.</returns>
    private static async Task<string?> NewVerifierAsync(NpgsqlConnection connection, Role role, byte[] password, CancellationToken cancellationToken)
    {
        string? given = Encoding.UTF8.GetString(password) is var text && ScramVerifier.IsOne(text) ? text : null;
        byte[] prepared = given is null ? await PrepareAsync(connection, password, cancellationToken).ConfigureAwait(false) : [];
        bool isInForce = given is not null ? role.Verifier == given : ScramVerifier.Matches(role.Verifier, prepared);
        return isInForce ? null : given ?? ScramVerifier.Create(prepared);
    }

    private static async Task SetAsync(NpgsqlConnection connection, Role role, byte[] password, List<string> problems, CancellationToken cancellationToken)
    {
        if (await NewVerifierAsync(connection, role, password, cancellationToken).ConfigureAwait(false) is not { } verifier)
        {
            return;
        }

        try
        {
            await ExecuteAsync(
                connection, $"ALTER ROLE {Quote.Name(role.Name)} PASSWORD {Quote.Escaped(verifier)}", cancellationToken).ConfigureAwait(false);
        }
        catch (Npgsql.PostgresException e) when (!e.IsTransient)
        {
            problems.Add($"The password of role '{role.Name}' cannot be set: {e.MessageText}.");
        }
    }

    /// <summary>SASLprep; the normalization is PostgreSQL's, which has the tables for it, and only where its strings are Unicode.</summary>
    private static async Task<byte[]> PrepareAsync(NpgsqlConnection connection, byte[] password, CancellationToken cancellationToken)
    {
        if (SaslPrep.Map(password) is not { } mapped)
        {
            return password;
        }

        await using var command = new NpgsqlCommand(
            "SELECT CASE WHEN pg_catalog.current_setting('server_encoding') = 'UTF8' THEN pg_catalog.normalize($1, 'NFKC') ELSE $1 END", connection)
        {
            Parameters = { new NpgsqlParameter<string> { TypedValue = mapped } },
        };
        return Encoding.UTF8.GetBytes((string)(await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false))!);
    }

    private static async Task<Role?> FindAsync(NpgsqlConnection connection, string condition, string? argument, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(
            "SELECT rolname::text, rolpassword, NOT rolcanlogin OR rolconnlimit = 0 OR COALESCE(rolvaliduntil < pg_catalog.now(), false) "
            + $"FROM pg_catalog.pg_authid WHERE {condition}",
            connection);
        if (argument is not null)
        {
            command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = argument });
        }

        await using var reader = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
        return await reader.ReadAsync(cancellationToken).ConfigureAwait(false)
            ? new Role(reader.GetString(0), reader.IsDBNull(1) ? null : reader.GetString(1), reader.GetBoolean(2))
            : null;
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
    }

    private sealed record Role(string Name, string? Verifier, bool IsShutOut);
}
