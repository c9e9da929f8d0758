using Npgsql;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Logical;

/// <summary>
/// Copies roles with their attributes, passwords, memberships and settings. A role that the target had is changed only at the cutover
/// of an import, and keeps its password: the cluster's manifest may own that.
/// </summary>
internal sealed class RoleCopy(ImportRun run)
{
    /// <summary>The hosting services' own roles. Objects can name them, so they are created, but without any right.</summary>
    private const string OfProvider = "rolname ~ '^(rds_|rdsadmin$|rdsrepladmin$|rdstopmgr$|cloudsql|alloydb|azure_|azuresu$)'";

    private const string Copied = $@"rolname !~ '^pg_' AND rolname NOT LIKE 'redoubt\_import\_%'";

    private const string Roles = $"""
        SELECT rolname::text, CASE WHEN {OfProvider} THEN 'NOLOGIN' ELSE concat_ws(' ',
            CASE WHEN rolcanlogin THEN 'LOGIN' ELSE 'NOLOGIN' END, CASE WHEN rolinherit THEN 'INHERIT' ELSE 'NOINHERIT' END,
            'CONNECTION LIMIT ' || rolconnlimit, 'VALID UNTIL ' || quote_literal(rolvaliduntil)) END,
          CASE WHEN {OfProvider} THEN ARRAY[]::text[] ELSE array_remove(ARRAY[CASE WHEN rolsuper THEN 'SUPERUSER' END,
            CASE WHEN rolcreatedb THEN 'CREATEDB' END, CASE WHEN rolcreaterole THEN 'CREATEROLE' END,
            CASE WHEN rolreplication THEN 'REPLICATION' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END], NULL) END,
          shobj_description(oid, 'pg_authid'),
          coalesce((SELECT setconfig FROM pg_db_role_setting WHERE setdatabase = 0 AND setrole = r.oid), ARRAY[]::text[])
        FROM pg_roles r WHERE {Copied} ORDER BY 1
        """;

    /// <summary>Creates the roles that the target lacks.</summary>
    public async Task CreateAsync(CancellationToken cancellation)
    {
        run.Message = "Copying the roles.";
        await using var source = await run.Source.OpenAsync(null, cancellation);
        await using var target = await run.Target.OpenAsync(null, cancellation);
        var roles = await ReadAsync(source, cancellation);
        var present = await target.TextsAsync("SELECT rolname::text FROM pg_roles", cancellation);
        List<string> missing = [.. roles.Select(role => role.Name).Except(present)];
        run.Record.Roles = [.. missing.Union(run.Record.Roles ?? [])];
        await run.SaveAsync(cancellation);

        // Whoever is no superuser can give objects only to the roles that he is a member of.
        string[] member = target.PostgresParameters["is_superuser"] == "on" ? [] : ["GRANT {0} TO SESSION_USER"];
        await target.CommitAsync(
            missing.SelectMany(name => member.Prepend("CREATE ROLE {0}").Select(sql => sql.Replace("{0}", Sql.Identifier(name)))),
            cancellation);
        await CopyAsync(source, target, roles.FindAll(role => run.Record.Roles.Contains(role.Name)), cancellation);
    }

    /// <summary>Brings passwords and limits up to date, and completes the roles that the cluster had before.</summary>
    public async Task UpdateAsync(CancellationToken cancellation)
    {
        await using var source = await run.Source.OpenAsync(null, cancellation);
        await using var target = await run.Target.OpenAsync(null, cancellation);
        var roles = await ReadAsync(source, cancellation);
        await CopyAsync(
            source, target, roles.FindAll(r => !run.Record.ClusterIsSource || run.Record.Roles!.Contains(r.Name)), cancellation);
        foreach (string setting in await source.TextsAsync(
            "SELECT unnest(setconfig) FROM pg_db_role_setting WHERE setdatabase = 0 AND setrole = 0", cancellation))
        {
            if (run.Record.ClusterIsSource)
            {
                run.Warn(
                    $"The setting {setting.Split('=')[0]} for all roles is not copied, as it would change the target's other databases.");
            }
            else
            {
                await TryAsync(target, "A setting for all roles", $"ALTER ROLE ALL {Statements.Set(setting)}", cancellation);
            }
        }
    }

    /// <summary>Drops those that it has created, unless something else has come to need them.</summary>
    public async Task DropAsync(CancellationToken cancellation)
    {
        await using var target = await run.Target.OpenAsync(null, cancellation);
        foreach (string name in run.Record.Roles ?? [])
        {
            if (await target.TryAsync($"DROP ROLE IF EXISTS {Sql.Identifier(name)}", cancellation) is { } error)
            {
                run.Warn($"Role \"{name}\" stays on the target: {error}.");
            }
        }
    }

    private static Task<List<Role>> ReadAsync(NpgsqlConnection connection, CancellationToken cancellation) => connection.RowsAsync(
        Roles,
        row => new Role(
            row.GetString(0), row.GetString(1), row.GetFieldValue<string[]>(2), row.GetValue(3) as string, row.GetFieldValue<string[]>(4)),
        cancellation);

    /// <summary>The password verifiers by role; null when the server hides them.</summary>
    private static async Task<Dictionary<string, string>?> VerifiersAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        await connection.TryAsync("SELECT rolpassword FROM pg_authid LIMIT 0", cancellation) is not null ? null
        : (await connection.RowsAsync(
            "SELECT rolname::text, rolpassword FROM pg_authid WHERE rolpassword IS NOT NULL",
            row => (row.GetString(0), row.GetString(1)), cancellation)).ToDictionary();

    private async Task CopyAsync(NpgsqlConnection source, NpgsqlConnection target, List<Role> roles, CancellationToken cancellation)
    {
        var (verifiers, present) = (await VerifiersAsync(source, cancellation), await VerifiersAsync(target, cancellation) ?? []);
        var superusers = await target.TextsAsync("SELECT rolname::text FROM pg_roles WHERE rolsuper", cancellation);
        List<string> unknown = [];
        foreach (var role in roles)
        {
            bool isNew = run.Record.Roles!.Contains(role.Name);
            string alter = $"ALTER ROLE {Sql.Identifier(role.Name)}", subject = $"A part of role \"{role.Name}\"";
            List<string> statements = [.. role.Settings.Select(setting => $"{alter} {Statements.Set(setting)}")];
            if (isNew || !superusers.Contains(role.Name))
            {
                statements.AddRange(role.Rights.Prepend(role.Login).Select(attributes => $"{alter} {attributes}"));
                string? password = verifiers is not null ? verifiers.GetValueOrDefault(role.Name)
                    : run.Source.Uri is { } uri && uri.User == role.Name ? uri.Password : null;
                if (!isNew && present.TryGetValue(role.Name, out string? own) && own != password)
                {
                    run.Warn($"Role \"{role.Name}\" keeps the password that it had on the target.");
                }
                else if (password is not null)
                {
                    statements.Add($"{alter} PASSWORD {Sql.Literal(password)}");
                }
                else if (verifiers is null && role.Login.StartsWith("LOGIN", StringComparison.Ordinal) && !present.ContainsKey(role.Name))
                {
                    unknown.Add(role.Name);
                }
            }

            if (isNew && role.Comment is not null)
            {
                statements.Add($"COMMENT ON ROLE {Sql.Identifier(role.Name)} IS {Sql.Literal(role.Comment)}");
            }

            foreach (string statement in statements)
            {
                await TryAsync(target, subject, statement, cancellation);
            }
        }

        const string Hidden = "The source hides its passwords";
        run.Record.Warnings = run.Record.Warnings.FindAll(warning => !warning.StartsWith(Hidden, StringComparison.Ordinal));
        if (unknown.Count > 0)
        {
            run.Warn($"{Hidden}; set those of {string.Join(", ", unknown.Select(Sql.Identifier))} on the target with ALTER ROLE.");
        }

        await GrantAsync(source, target, [.. roles.Select(role => role.Name)], cancellation);
    }

    private async Task GrantAsync(NpgsqlConnection source, NpgsqlConnection target, string[] members, CancellationToken cancellation)
    {
        // Before 16 the member's INHERIT decides, which is the default of a grant from then on.
        string options = source.PostgreSqlVersion.Major >= 16 && target.PostgreSqlVersion.Major >= 16
            ? "format(' WITH ADMIN %s, INHERIT %s, SET %s', "
                + "bool_or(admin_option)::text, bool_or(inherit_option)::text, bool_or(set_option)::text)"
            : "CASE WHEN bool_or(admin_option) THEN ' WITH ADMIN OPTION' END";
        string parameters = source.PostgreSqlVersion.Major < 15 ? "" : """
            UNION ALL SELECT format('GRANT %s ON PARAMETER %I TO %I%s', privilege_type, parname, rolname,
              CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
            FROM pg_parameter_acl, aclexplode(paracl) JOIN pg_roles r ON r.oid = grantee WHERE rolname = ANY($1) AND NOT rolsuper
            """;
        foreach (string grant in await source.TextsAsync(
            $"""
            SELECT format('GRANT %s TO %I%s', roleid::regrole, rolname, {options})
            FROM pg_auth_members JOIN pg_roles r ON r.oid = member WHERE rolname = ANY($1) GROUP BY roleid, rolname {parameters}
            """,
            cancellation, [members]))
        {
            await TryAsync(target, $"\"{grant}\"", grant, cancellation);
        }
    }

    private async Task TryAsync(NpgsqlConnection target, string subject, string statement, CancellationToken cancellation)
    {
        if (await target.TryAsync(statement, cancellation) is { } error)
        {
            run.Warn($"{subject} was not copied: {error}.");
        }
    }

    private sealed record Role(string Name, string Login, string[] Rights, string? Comment, string[] Settings);
}
