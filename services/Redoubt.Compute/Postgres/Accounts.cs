using System.Text;
using Npgsql;
using Redoubt.Compute.Access;
using Redoubt.Compute.Configuration;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;
using Redoubt.Postgres.Scram;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Sets the passwords of the superuser and of the application's role when their files change. They travel as SCRAM verifiers, and only when they are not
/// in force already. The superuser is the role with OID 10 whatever its name, the application's the one that carries <see cref="Mark"/>.
/// </summary>
internal sealed class Accounts(ComputeOptions options, AppliedFacts applied)
{
    /// <summary>Comment on the application's role, made with the cluster.</summary>
    public const string Mark = Redoubt.Control.Postgres.AppRole.Mark;

    private const string SuperuserRow = "oid = 10";
    private const string MarkedRow =
        "oid = (SELECT min(objoid) FROM pg_catalog.pg_shdescription WHERE classoid = 'pg_catalog.pg_authid'::pg_catalog.regclass AND description = $1)";

    /// <summary>True when a password is configured. An empty file stands for one that may come later.</summary>
    public bool AreConfigured =>
        IsGiven(options.SuperuserPasswordFile) || (options.AppUser is not null && IsGiven(options.AppPasswordFile));

    /// <summary>Sets the passwords whose files have changed.</summary>
    /// <exception cref="PostgresException">A branch would keep a password of its parent.</exception>
    public async Task<Findings> ApplyAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var findings = new Findings();
        if (options.SuperuserPasswordFile is { } superuserFile && Password(superuserFile) is { } superuserPassword
            && await FindAsync(connection, SuperuserRow, null, cancellationToken).ConfigureAwait(false) is { } superuser)
        {
            bool isNew = await SetOwnAsync(superuser, "superuser", superuserPassword).ConfigureAwait(false);
            if (superuser.IsShutOut && isNew)
            {
                await connection.ExecuteAsync($"ALTER ROLE {Quote.Name(superuser.Name)} LOGIN CONNECTION LIMIT -1 VALID UNTIL 'infinity'", cancellationToken).ConfigureAwait(false);
            }
            else if (superuser.IsShutOut)
            {
                findings.Differences.Add($"role '{superuser.Name}' cannot log in");
            }
        }

        if (options.AppUser is { } user && options.AppPasswordFile is { } file && Password(file) is { } password)
        {
            var role = await FindAppAsync(connection, user, cancellationToken).ConfigureAwait(false);
            if (role is null && applied.ValueOf(new Fact(Fact.Account, "app")) is not null)
            {
                findings.Differences.Add($"role '{user}' is dropped");
                return findings;
            }

            if (role is null)
            {
                findings.Problems.Add($"There is no role '{user}' whose password {file} could be; make it with CREATE ROLE, or leave the password out.");
                return findings;
            }

            await SetOwnAsync(role, "app", password).ConfigureAwait(false);
            if (role.IsShutOut)
            {
                findings.Differences.Add($"role '{role.Name}' cannot log in");
            }
        }

        return findings;

        async Task<bool> SetOwnAsync(Role role, string account, byte[] password)
        {
            bool isNew = await SetAsync(connection, role, new Fact(Fact.Account, account), password, findings, cancellationToken).ConfigureAwait(false);
            return options.Branch is not null && findings.Problems.Count > 0 ? throw new PostgresException(findings.Problems[0]) : isNew;
        }
    }

    /// <summary>Sets a declared role's password if its file has changed; a file that is not there, or holds none, leaves the role alone.</summary>
    public async Task SetFromFileAsync(NpgsqlConnection connection, string name, string file, Findings findings, CancellationToken cancellationToken)
    {
        if (File.Exists(file) && Password(file) is { } password && await FindAsync(connection, "rolname = $1", name, cancellationToken).ConfigureAwait(false) is { } role)
        {
            await SetAsync(connection, role, new Fact(Fact.Password, name), password, findings, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The roles that do not have the password of their file. It only reads.</summary>
    public static async Task<List<string>> DifferingAsync(ComputeOptions options, NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        List<(Role? Role, string? File)> given =
        [
            (await FindAsync(connection, SuperuserRow, null, cancellationToken).ConfigureAwait(false), options.SuperuserPasswordFile),
            (options.AppUser is { } user ? await FindAppAsync(connection, user, cancellationToken).ConfigureAwait(false) : null, options.AppPasswordFile),
        ];
        foreach (string file in Directory.Exists(options.RolePasswordsDir) ? Directory.GetFiles(options.RolePasswordsDir) : [])
        {
            given.Add((await FindAsync(connection, "rolname = $1", Control.Postgres.RolePasswordFile.RoleOf(Path.GetFileName(file)), cancellationToken).ConfigureAwait(false), file));
        }

        var differing = new List<string>();
        foreach (var (role, file) in given)
        {
            if (role is not null && file is not null && Password(file) is { } password
                && await NewVerifierAsync(connection, role.Verifier, password, cancellationToken).ConfigureAwait(false) is not null)
            {
                differing.Add(role.Name);
            }
        }

        return differing;
    }

    private static async Task<Role?> FindAppAsync(NpgsqlConnection connection, string user, CancellationToken cancellationToken) =>
        (user == Control.Postgres.AppRole.OfMaskedBranch ? null : await FindAsync(connection, MarkedRow, Mark, cancellationToken).ConfigureAwait(false))
        ?? await FindAsync(connection, "rolname = $1", user, cancellationToken).ConfigureAwait(false);

    private static bool IsGiven(string? file) => file is not null && new FileInfo(file) is not { Exists: true, Length: 0 };

    private static byte[]? Password(string file)
    {
        byte[] contents = File.ReadAllBytes(file);
        int length = contents.AsSpan().TrimEnd("\r\n"u8).Length;
        return length == 0 ? null : contents[..length];
    }

    /// <returns>Null when <paramref name="verifier"/> is one of this password.</returns>
    private static async Task<string?> NewVerifierAsync(NpgsqlConnection connection, string? verifier, byte[] password, CancellationToken cancellationToken)
    {
        string? given = Encoding.UTF8.GetString(password) is var text && (ScramVerifier.IsOne(text) || Control.Postgres.PasswordHash.IsMd5(text)) ? text : null;
        byte[] prepared = given is null ? await PrepareAsync(connection, password, cancellationToken).ConfigureAwait(false) : [];
        bool matches = given is not null ? verifier == given : ScramVerifier.Matches(verifier, prepared);
        return matches ? null : given ?? ScramVerifier.Create(prepared);
    }

    /// <returns>Whether it has set a password.</returns>
    private async Task<bool> SetAsync(NpgsqlConnection connection, Role role, Fact fact, byte[] password, Findings findings, CancellationToken cancellationToken)
    {
        var history = new PasswordHistory(applied, fact, options.Volume);
        if (await NewVerifierAsync(connection, role.Verifier, password, cancellationToken).ConfigureAwait(false) is not { } verifier)
        {
            applied.Set(fact, role.Verifier!);
            history.Add(role.Verifier!);
            return false;
        }

        foreach (string earlier in history.Unchanged)
        {
            if (await NewVerifierAsync(connection, earlier, password, cancellationToken).ConfigureAwait(false) is null)
            {
                history.Add(earlier);
                findings.Differences.Add($"role '{role.Name}' does not have the password of its Secret");
                return false;
            }
        }

        try
        {
            await connection.ExecuteAsync(
                $"ALTER ROLE {Quote.Name(role.Name)} PASSWORD {Quote.Escaped(verifier)}", cancellationToken).ConfigureAwait(false);
            applied.Set(fact, verifier);
            history.Add(verifier);
            return true;
        }
        catch (Npgsql.PostgresException e) when (!e.IsTransient)
        {
            findings.Problems.Add($"The password of role '{role.Name}' cannot be set: {e.MessageText}.");
            return false;
        }
    }

    /// <summary>SASLprep; the normalization is PostgreSQL's, which has the tables for it, and only where its strings are Unicode.</summary>
    private static async Task<byte[]> PrepareAsync(NpgsqlConnection connection, byte[] password, CancellationToken cancellationToken)
    {
        if (SaslPrep.Map(password) is not { } mapped)
        {
            return password;
        }

        const string Normalize =
            "SELECT CASE WHEN pg_catalog.current_setting('server_encoding') = 'UTF8' THEN pg_catalog.normalize($1, 'NFKC') ELSE $1 END";
        return Encoding.UTF8.GetBytes((await connection.ScalarAsync<string>(Normalize, cancellationToken, mapped).ConfigureAwait(false))!);
    }

    private static async Task<Role?> FindAsync(NpgsqlConnection connection, string condition, string? argument, CancellationToken cancellationToken)
    {
        var roles = await connection.RowsAsync(
            "SELECT rolname::text, rolpassword, NOT rolcanlogin OR rolconnlimit = 0 OR COALESCE(rolvaliduntil < pg_catalog.now(), false) "
            + $"FROM pg_catalog.pg_authid WHERE {condition}",
            row => new Role(row.GetString(0), row.GetValue(1) as string, row.GetBoolean(2)),
            cancellationToken,
            argument is null ? [] : [argument]).ConfigureAwait(false);
        return roles.FirstOrDefault();
    }

    private sealed record Role(string Name, string? Verifier, bool IsShutOut);
}
