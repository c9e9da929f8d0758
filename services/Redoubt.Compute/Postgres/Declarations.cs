using System.Text.Json;
using Npgsql;
using Redoubt.Compute.Access;
using Redoubt.Compute.Configuration;
using Redoubt.Control.Postgres;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Applies the changes of the manifest's roles, databases and extensions. What SQL has changed since stays, and is reported. Nothing is
/// dropped, but a declared role loses a membership that is no longer listed.
/// </summary>
internal sealed class Declarations(ComputeOptions options, AgentLogin login, Accounts accounts, AppliedFacts applied)
{
    /// <summary>A prepared transaction may hold its locks for ever, and the server is not ready before this is done.</summary>
    private const string LockTimeout = "SET lock_timeout = '2s'";

    private const string Grantors = """
        SELECT pg_catalog.pg_get_userbyid(m.grantor)::text
        FROM pg_catalog.pg_auth_members m JOIN pg_catalog.pg_roles r ON r.oid = m.member JOIN pg_catalog.pg_roles g ON g.oid = m.roleid
        WHERE r.rolname = $1 AND g.rolname = $2
        """;

    /// <summary>True when there is nothing to do and nothing to tell.</summary>
    /// <remarks>A branch gets no declarations. It keeps its parent's record, for a cluster that is made of it.</remarks>
    public bool AreNone => Read() is ({ Roles: null or [], Databases: null or [] }, "")
        && (options.Branch is not null || !applied.All.Any(IsOwnEntry));

    public async Task<Findings> ApplyAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var findings = new Findings();
        var (declared, unreadable) = Read();
        if (unreadable.Length > 0)
        {
            findings.Problems.Add(unreadable);
            return findings;
        }

        await connection.ExecuteAsync(LockTimeout, cancellationToken).ConfigureAwait(false);
        var (roles, databases) = (declared.Roles ?? [], declared.Databases ?? []);
        ForgetRemoved(roles, databases);
        foreach (var role in roles)
        {
            await TryAsync($"role '{role.Name}'", () => KeepAsync(connection, role, findings, cancellationToken), findings).ConfigureAwait(false);
        }

        // Removals come first: a membership that is turned round would otherwise be a cycle.
        foreach (var fact in applied.All.Where(fact => fact.Kind == Fact.Membership
            && roles.Any(role => role.Name == fact.Subject && role.MemberOf?.Contains(fact.Part) != true)))
        {
            await TryAsync($"role '{fact.Subject}'", () => LeaveAsync(connection, fact, cancellationToken), findings).ConfigureAwait(false);
        }

        foreach (var fact in roles.SelectMany(role => role.MemberOf ?? [], (role, group) => new Fact(Fact.Membership, role.Name, group)))
        {
            await TryAsync($"role '{fact.Subject}'", () => JoinAsync(connection, fact, findings, cancellationToken), findings).ConfigureAwait(false);
        }

        foreach (var database in databases)
        {
            string what = $"database '{database.Name}'";
            await TryAsync(what, () => KeepAsync(connection, database, findings, cancellationToken), findings).ConfigureAwait(false);
            await TryAsync(what, () => ExtendAsync(connection, database, findings, cancellationToken), findings).ConfigureAwait(false);
        }

        return findings;
    }

    private static async Task TryAsync(string what, Func<Task> attempt, Findings findings)
    {
        try
        {
            await attempt().ConfigureAwait(false);
        }
        catch (Npgsql.PostgresException e)
        {
            findings.Problems.Add($"The {what} is not as declared: {e.MessageText}.");
        }
    }

    private static Task<string?> OwnerAsync(NpgsqlConnection connection, string database, CancellationToken cancellationToken) =>
        connection.ScalarAsync<string>(
            "SELECT pg_catalog.pg_get_userbyid(datdba)::text FROM pg_catalog.pg_database WHERE datname = $1", cancellationToken, database);

    private bool IsOwnEntry(Fact fact) => fact.Kind == Fact.Declarer && applied.ValueOf(fact) == options.Volume;

    /// <summary>
    /// Forgets the entries that this volume's manifest has lost, so that they are applied anew when they return. What a copy has inherited
    /// stays: its source's manifest may come later, and must not undo what SQL has changed.
    /// </summary>
    private void ForgetRemoved(IReadOnlyList<DeclaredObjects.Role> roles, IReadOnlyList<DeclaredObjects.Database> databases)
    {
        HashSet<Fact> entries =
        [
            .. roles.Select(role => new Fact(Fact.Declarer, role.Name, Fact.Role)),
            .. databases.Select(database => new Fact(Fact.Declarer, database.Name, Fact.Database)),
        ];
        var removed = applied.All.Where(IsOwnEntry).Except(entries).ToHashSet();
        applied.Forget(fact => fact.Kind switch
        {
            Fact.Role or Fact.Password or Fact.Membership => removed.Contains(new Fact(Fact.Declarer, fact.Subject, Fact.Role)),
            Fact.Database or Fact.Extension => removed.Contains(new Fact(Fact.Declarer, fact.Subject, Fact.Database)),
            _ => removed.Contains(fact),
        });
        applied.Forget(fact => fact.Kind == Fact.Extension
            && databases.Any(database => database.Name == fact.Subject && database.Extensions?.Contains(fact.Part) != true));
        foreach (var entry in entries)
        {
            applied.Set(entry, options.Volume);
        }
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

    /// <summary>Whether a value must be applied. If it has been before, SQL has changed it since, and that is reported instead.</summary>
    /// <param name="fact">What is declared.</param>
    /// <param name="value">Its declared value.</param>
    /// <param name="difference">How the server differs from that; null if it does not.</param>
    /// <param name="findings">Gets the difference.</param>
    /// <param name="isGone">The object does not exist.</param>
    private bool IsDue(Fact fact, string value, string? difference, Findings findings, bool isGone = false)
    {
        if (difference is null)
        {
            applied.Set(fact, value);
        }
        else if (applied.ValueOf(fact) == value)
        {
            findings.Differences.Add(difference);
            findings.Dropped.AddRange(isGone ? [difference] : []);
        }

        return applied.ValueOf(fact) != value;
    }

    private async Task KeepAsync(NpgsqlConnection connection, DeclaredObjects.Role role, Findings findings, CancellationToken cancellationToken)
    {
        var fact = new Fact(Fact.Role, role.Name);
        string wanted = role.Login ? "LOGIN" : "NOLOGIN";
        string? now = await connection.ScalarAsync<string>(
            "SELECT CASE WHEN rolcanlogin THEN 'LOGIN' ELSE 'NOLOGIN' END FROM pg_catalog.pg_roles WHERE rolname = $1",
            cancellationToken, role.Name).ConfigureAwait(false);
        string difference = now is null ? $"role '{role.Name}' is dropped or renamed" : $"role '{role.Name}' is {now}";
        if (IsDue(fact, wanted, now == wanted ? null : difference, findings, isGone: now is null))
        {
            await connection.ExecuteAsync($"{(now is null ? "CREATE" : "ALTER")} ROLE {Quote.Name(role.Name)} {wanted}", cancellationToken)
                .ConfigureAwait(false);
            applied.Forget(other => now is null && other.Kind is Fact.Password or Fact.Membership && other.Subject == role.Name);
            applied.Set(fact, wanted);
        }

        if (role.Login && options.RolePasswordsDir is { } folder)
        {
            await accounts.SetFromFileAsync(connection, role.Name, Path.Combine(folder, role.Name), findings, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task JoinAsync(NpgsqlConnection connection, Fact fact, Findings findings, CancellationToken cancellationToken)
    {
        var grantors = await connection.TextsAsync(Grantors, cancellationToken, fact.Subject, fact.Part).ConfigureAwait(false);
        if (IsDue(fact, "", grantors.Count > 0 ? null : $"role '{fact.Subject}' is no member of '{fact.Part}'", findings))
        {
            await connection.ExecuteAsync($"GRANT {Quote.Name(fact.Part)} TO {Quote.Name(fact.Subject)}", cancellationToken).ConfigureAwait(false);
            applied.Set(fact, "");
        }
    }

    /// <summary>A plain <c>REVOKE</c> would leave the grants of other roles.</summary>
    private async Task LeaveAsync(NpgsqlConnection connection, Fact fact, CancellationToken cancellationToken)
    {
        foreach (string grantor in await connection.TextsAsync(Grantors, cancellationToken, fact.Subject, fact.Part).ConfigureAwait(false))
        {
            await connection.ExecuteAsync(
                $"REVOKE {Quote.Name(fact.Part)} FROM {Quote.Name(fact.Subject)} GRANTED BY {Quote.Name(grantor)}", cancellationToken).ConfigureAwait(false);
        }

        applied.Forget(other => other == fact);
    }

    private async Task KeepAsync(NpgsqlConnection connection, DeclaredObjects.Database database, Findings findings, CancellationToken cancellationToken)
    {
        var fact = new Fact(Fact.Database, database.Name);
        string name = Quote.Name(database.Name), wanted = database.Owner ?? "";
        string? owner = await OwnerAsync(connection, database.Name, cancellationToken).ConfigureAwait(false);
        string difference = $"database '{database.Name}' " + (owner is null ? "is dropped or renamed" : $"belongs to '{owner}'");
        if (!IsDue(fact, wanted, owner is not null && (wanted == "" || wanted == owner) ? null : difference, findings, isGone: owner is null))
        {
            return;
        }

        await connection.ExecuteAsync(
            owner is null
                ? $"CREATE DATABASE {name}{(wanted == "" ? "" : $" OWNER {Quote.Name(wanted)}")}"
                : $"ALTER DATABASE {name} OWNER TO {Quote.Name(wanted)}",
            cancellationToken).ConfigureAwait(false);
        applied.Forget(other => owner is null && other.Kind == Fact.Extension && other.Subject == database.Name);
        applied.Set(fact, wanted);
    }

    /// <summary>Each extension by itself: one that is missing does not keep the next from being made.</summary>
    private async Task ExtendAsync(NpgsqlConnection connection, DeclaredObjects.Database database, Findings findings, CancellationToken cancellationToken)
    {
        if (database.Extensions is not { Count: > 0 } extensions
            || await OwnerAsync(connection, database.Name, cancellationToken).ConfigureAwait(false) is null)
        {
            return;
        }

        await using var inside = await login.OpenInAsync(database.Name, cancellationToken).ConfigureAwait(false);
        var present = await inside.TextsAsync("SELECT extname::text FROM pg_catalog.pg_extension", cancellationToken).ConfigureAwait(false);
        foreach (string extension in extensions)
        {
            var fact = new Fact(Fact.Extension, database.Name, extension);
            string? difference = present.Contains(extension) ? null : $"database '{database.Name}' lacks extension '{extension}'";
            if (IsDue(fact, "", difference, findings, isGone: true))
            {
                await TryAsync($"database '{database.Name}'", () => CreateAsync(fact), findings).ConfigureAwait(false);
            }
        }

        // Its objects go where a person's CREATE EXTENSION would put them. One before it may have brought it along.
        async Task CreateAsync(Fact fact)
        {
            await inside.ExecuteAsync(
                $"{LockTimeout}; SET search_path = public; CREATE EXTENSION IF NOT EXISTS {Quote.Name(fact.Part)} CASCADE", cancellationToken).ConfigureAwait(false);
            applied.Set(fact, "");
        }
    }
}
