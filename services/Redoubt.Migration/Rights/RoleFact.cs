using System.Security.Cryptography;
using System.Text;
using Npgsql;
using Redoubt.Migration.Catalogs;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;
using static System.StringComparison;

namespace Redoubt.Migration.Rights;

/// <summary>One property of a role on a server, in a form that every PostgreSQL version shares.</summary>
/// <param name="Role">The role's name; empty for all roles.</param>
/// <param name="Database">The database's name; empty for the whole server.</param>
/// <param name="Name">Distinguishes it from the role's other facts of that kind.</param>
/// <param name="Value">For a password, the verifier.</param>
/// <param name="Detail">A membership's grantors, a clause in each line. For a password, what changes with it and is no secret.</param>
internal sealed record RoleFact(string Kind, string Role, string Database, string Name, string Value, string Detail)
{
    public const string Exists = "role", Attribute = "attribute", Limit = "limit", Password = "password", Membership = "membership",
        Parameter = "privilege", Setting = "setting", Comment = "comment";

    /// <summary>The hosting services' own roles. Objects can name them, so they are created, but without any right.</summary>
    private const string OfProvider = "rolname ~ '^(rds_|rdsadmin$|rdsrepladmin$|rdstopmgr$|cloudsql|alloydb|azure_|azuresu$)'";

    /// <summary>Before 16 the member's INHERIT decides. A database's read-only default is the lock of the cutover.</summary>
    private const string Query = $"""
        WITH known AS (SELECT * FROM pg_roles WHERE rolname !~ '^(pg|{Scope.OwnSchema})_'),
        roles AS (SELECT * FROM known WHERE NOT {OfProvider})
        SELECT '{Exists}', rolname::text, '', '', oid::text, '' FROM known
        UNION ALL SELECT '{Attribute}', rolname, '', name, '', '' FROM roles, LATERAL (VALUES
          ('SUPERUSER', rolsuper), ('INHERIT', rolinherit), ('CREATEDB', rolcreatedb), ('CREATEROLE', rolcreaterole),
          ('REPLICATION', rolreplication), ('BYPASSRLS', rolbypassrls), ('LOGIN', rolcanlogin)) a (name, has) WHERE has
        UNION ALL SELECT '{Limit}', rolname, '', 'CONNECTION LIMIT', rolconnlimit::text, '' FROM roles WHERE rolconnlimit >= 0
        UNION ALL SELECT '{Limit}', rolname, '', 'VALID UNTIL', quote_literal(rolvaliduntil), '' FROM roles WHERE rolvaliduntil < 'infinity'
        UNION ALL SELECT '{Limit}', '', datname, 'CONNECTION LIMIT', datconnlimit::text, '' FROM pg_database
          WHERE datname = ANY ($1) AND datconnlimit >= 0
        UNION ALL SELECT '{Comment}', rolname, '', '', description, '' FROM roles
          JOIN pg_shdescription ON classoid = 'pg_authid'::regclass AND objoid = oid
        UNION ALL SELECT '{Membership}', rolname, '', pg_get_userbyid(roleid), format('ADMIN %s, INHERIT %s, SET %s',
            bool_or(admin_option)::text, bool_or(coalesce((j ->> 'inherit_option')::bool, rolinherit))::text,
            bool_or(coalesce((j ->> 'set_option')::bool, true))::text),
          string_agg(CASE WHEN j -> 'set_option' IS NOT NULL THEN ' GRANTED BY ' || grantor::regrole END, chr(10))
          FROM pg_auth_members m JOIN known r ON r.oid = member, to_jsonb(m) j WHERE rolname <> 'rdsadmin' GROUP BY rolname, roleid
        UNION ALL SELECT '{Setting}', rolname, datname, split_part(setting, '=', 1), setting, ''
          FROM pg_db_role_setting LEFT JOIN roles r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase,
            unnest(setconfig) setting
          WHERE (setrole = 0 OR rolname IS NOT NULL) AND (setdatabase = 0 OR datname = ANY ($1))
            AND NOT (setrole = 0 AND setdatabase <> 0 AND starts_with(setting, 'default_transaction_read_only='))
            AND setting <> '{LoginFence.Setting}'
        """;

    private const string Parameters = $"""
         UNION ALL SELECT '{Parameter}', rolname, '', format('%s ON PARAMETER %I', privilege_type, parname),
          CASE WHEN bool_or(is_grantable) THEN ' WITH GRANT OPTION' END, ''
          FROM pg_parameter_acl, aclexplode(paracl) LEFT JOIN roles r ON r.oid = grantee WHERE grantee = 0 OR NOT rolsuper GROUP BY 2, 4
        """;

    /// <summary>A SCRAM verifier's salt is sent to whoever tries to log in. An MD5 hash has none.</summary>
    private const string Passwords = $"""
         UNION ALL SELECT '{Password}', r.rolname, '', '', a.rolpassword,
          CASE WHEN a.rolpassword ~ '^md5' THEN a.xmin::text ELSE split_part(a.rolpassword, '$', 2) END
          FROM roles r JOIN pg_authid a USING (oid)
        """;

    /// <summary>The name by which the user skips the fact, such as <c>setting work_mem of role web</c>.</summary>
    public string Subject => this switch
    {
        { Kind: Exists } => KeyOf(Role),
        { Kind: Membership } => $"membership of role {Role} in {Name}",
        _ => $"{Kind}{(Name is "" ? "" : " ")}{Name} of {(Role is "" ? "all roles" : KeyOf(Role))}",
    };

    /// <summary>Identifies the fact, in the same way on every server.</summary>
    public string Key => Skips.NameOf(Database is "" ? null : Database, Subject);

    /// <summary>A short text that changes with the value. It reveals no secret, because every role can read the import's record.</summary>
    public string Version => Kind is Exists or Attribute ? Value
        : Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(Kind == Password ? Detail : Value)), 0, 8);

    /// <summary>Whether a role can do more with it than without it.</summary>
    public bool IsRight => Kind is Attribute or Membership or Parameter;

    private string Grantee => Role is "" ? "PUBLIC" : Quote.Name(Role);

    private string Alter => (Role, Database) switch
    {
        ("", "") => "ALTER ROLE ALL",
        ("", _) => $"ALTER DATABASE {Quote.Name(Database)}",
        (_, "") => $"ALTER ROLE {Grantee}",
        _ => $"ALTER ROLE {Grantee} IN DATABASE {Quote.Name(Database)}",
    };

    public static string KeyOf(string role) => $"role {role}";

    /// <summary>Whether the server shows its verifiers. A hosting service may refuse that whatever the privileges say.</summary>
    public static async Task<bool> SeesPasswordsAsync(NpgsqlConnection session, CancellationToken cancellation) => session.IsSuperuser()
        || (await session.ScalarAsync<bool>("SELECT has_table_privilege('pg_authid', 'SELECT')", cancellation)
            && await session.TryAsync("SELECT rolpassword FROM pg_authid LIMIT 0", cancellation) is null);

    /// <summary>Reads the server-wide facts and those of some databases, by <see cref="Key"/>.</summary>
    public static async Task<Dictionary<string, RoleFact>> ReadAsync(
        NpgsqlConnection session, string[] databases, bool seesPasswords, CancellationToken cancellation)
    {
        string sql = Query + (session.PostgreSqlVersion.Major >= 15 ? Parameters : "") + (seesPasswords ? Passwords : "");
        var rows = await session.TableAsync(sql, cancellation, [databases]);
        return rows.Select(row => new RoleFact(row[0], row[1], row[2], row[3], row[4], row[5])).ToDictionary(fact => fact.Key);
    }

    public static Task<List<string>> NamesAsync(NpgsqlConnection session, CancellationToken cancellation) =>
        session.TextsAsync("SELECT rolname::text FROM pg_roles", cancellation);

    /// <summary>The statements that create a role. A user who is no superuser must be its member to give it objects.</summary>
    public static IEnumerable<string> Create(string role, NpgsqlConnection session) =>
        new[] { $"CREATE ROLE {Quote.Name(role)}", $"GRANT {Quote.Name(role)} TO SESSION_USER" }
            .Take(session.IsSuperuser() ? 1 : 2);

    /// <summary>Whether this right allows something that another value of it does not. ADMIN can grant itself the rest.</summary>
    public bool Exceeds(RoleFact? other) => IsRight && (other is null || (!other.Value.StartsWith("ADMIN true", Ordinal)
        && Value.Split(", ").Except(other.Value.Split(", ")).Any(option => option is not "" && !option.EndsWith("false", Ordinal))));

    /// <summary>The statements that make it true. A library is tried, because only a login would miss it.</summary>
    public IEnumerable<string> Apply(int major) => Kind switch
    {
        Attribute or Limit => [$"{Alter} {Name} {Value}".TrimEnd()],
        Password => [$"{Alter} PASSWORD {(Value is "" ? "NULL" : Quote.Literal(Value))}"],
        Membership when major >= 16 => [$"GRANT {Quote.Name(Name)} TO {Grantee} WITH {Value}"],
        Membership => [$"GRANT {Quote.Name(Name)} TO {Grantee}{(Value.StartsWith("ADMIN true", Ordinal) ? " WITH ADMIN OPTION" : "")}"],
        Parameter => [$"GRANT {Name} TO {Grantee}{Value}"],
        Setting => LoginLibraries.In(Value).Select(library => Statements.Contained($"LOAD {Quote.Literal(library)}"))
            .Prepend($"{Alter} {SetClause.For(Value)}"),
        _ => [$"COMMENT ON ROLE {Grantee} IS {Quote.Literal(Value)}"],
    };

    /// <summary>The statements that remove it from the server where it was read.</summary>
    public IEnumerable<string> Undo() => Kind switch
    {
        Attribute => [$"{Alter} NO{Name}"],
        Limit => [$"{Alter} {Name} {(Name == "VALID UNTIL" ? "'infinity'" : "-1")}"],
        Membership => Detail.Split('\n').Select(grantor => $"REVOKE {Quote.Name(Name)} FROM {Grantee}{grantor}"),
        Parameter => [$"REVOKE {Name} FROM {Grantee} CASCADE"],
        Setting => [$"{Alter} RESET {Quote.Name(Name)}"],
        _ => (this with { Value = "" }).Apply(0),
    };
}
