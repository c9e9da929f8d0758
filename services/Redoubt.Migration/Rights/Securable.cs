using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Rights;

/// <summary>An object of one database with its owner and its privileges, in a form that every version shares.</summary>
/// <param name="Kind">As <c>ALTER</c> names it. For default privileges, as <c>GRANT</c> does.</param>
/// <param name="Identity">Quoted. For default privileges, the clauses that say whose and where.</param>
/// <param name="Column">Quoted; empty for a whole object.</param>
/// <param name="Schema">Quoted; empty when it has none.</param>
/// <param name="IsInstalled">PostgreSQL or an extension has made it, so its owner and its first privileges are each server's own.</param>
internal sealed record Securable(string Kind, string Identity, string Column, string Owner, string Schema, bool IsInstalled)
{
    public const string Database = "DATABASE";

    /// <summary>Selects numbers that change with any owner or privilege: one for CONNECT, which a cutover revokes, and the rest.</summary>
    public const string Fingerprint = $"""
        SELECT (SELECT datacl::text FROM pg_database WHERE datname = current_database()), concat(
          (SELECT sum(hashtextextended(concat_ws(' ', id, part, owner, CASE WHEN type <> 'd' THEN acl END), 0)) FROM {Objects}
            WHERE (id >= 16384 OR acl IS NOT NULL OR type IN ('d', 'n')) AND NOT pg_is_other_temp_schema(schema)),
          ARRAY(SELECT a::text FROM pg_database, aclexplode(coalesce(datacl, acldefault('d', datdba))) a
            WHERE datname = current_database() AND cardinality(datacl) IS DISTINCT FROM 0 AND privilege_type <> 'CONNECT' ORDER BY 1))
        """;

    /// <summary>
    /// Every catalog of a database with an owner or privileges. Large objects are copied with theirs, and the owners of extensions and
    /// event triggers cannot be chosen. The type is that of <c>acldefault</c>.
    /// </summary>
    private const string Objects = $"""
        (SELECT tableoid, oid, 0, '{Database}', 0::oid, datdba, datacl, 'd' FROM pg_database WHERE datname = current_database()
        UNION ALL SELECT tableoid, oid, 0, 'SCHEMA', oid, nspowner, nspacl, 'n' FROM pg_namespace
        UNION ALL SELECT tableoid, oid, 0, 'TABLE', relnamespace, relowner, relacl, 'r' FROM pg_class
          WHERE relkind IN ('r', 'p', 'v', 'm', 'f')
        UNION ALL SELECT tableoid, oid, 0, 'SEQUENCE', relnamespace, relowner, relacl, 's' FROM pg_class WHERE relkind = 'S'
        UNION ALL SELECT c.tableoid, oid, attnum, 'TABLE', relnamespace, relowner, attacl, 'c'
          FROM pg_attribute JOIN pg_class c ON oid = attrelid WHERE attacl IS NOT NULL AND NOT attisdropped
        UNION ALL SELECT tableoid, oid, 0, 'ROUTINE', pronamespace, proowner, proacl, 'f' FROM pg_proc
        UNION ALL SELECT tableoid, oid, 0, 'TYPE', typnamespace, typowner, typacl, 'T' FROM pg_type WHERE typarray <> 0 AND typtype <> 'm'
        UNION ALL SELECT tableoid, oid, 0, 'LANGUAGE', 0, lanowner, lanacl, 'l' FROM pg_language
        UNION ALL SELECT tableoid, oid, 0, 'FOREIGN DATA WRAPPER', 0, fdwowner, fdwacl, 'F' FROM pg_foreign_data_wrapper
        UNION ALL SELECT tableoid, oid, 0, 'SERVER', 0, srvowner, srvacl, 'S' FROM pg_foreign_server
        UNION ALL SELECT tableoid, oid, 0, CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'FUNCTIONS'
            WHEN 'T' THEN 'TYPES' WHEN 'n' THEN 'SCHEMAS' ELSE 'LARGE OBJECTS' END, defaclnamespace, defaclrole, defaclacl,
          CASE WHEN defaclnamespace <> 0 THEN 'c' ELSE replace(defaclobjtype::text, 'S', 's') END FROM pg_default_acl
        UNION ALL SELECT class, id, 0, kind, schema, owner, NULL, 'c' FROM (
          SELECT tableoid, oid, 'OPERATOR', oprnamespace, oprowner FROM pg_operator WHERE oprcode <> 0
          UNION ALL SELECT tableoid, oid, 'OPERATOR CLASS', opcnamespace, opcowner FROM pg_opclass
          UNION ALL SELECT tableoid, oid, 'OPERATOR FAMILY', opfnamespace, opfowner FROM pg_opfamily
          UNION ALL SELECT tableoid, oid, 'COLLATION', collnamespace, collowner FROM pg_collation
          UNION ALL SELECT tableoid, oid, 'CONVERSION', connamespace, conowner FROM pg_conversion
          UNION ALL SELECT tableoid, oid, 'STATISTICS', stxnamespace, stxowner FROM pg_statistic_ext
          UNION ALL SELECT tableoid, oid, 'TEXT SEARCH CONFIGURATION', cfgnamespace, cfgowner FROM pg_ts_config
          UNION ALL SELECT tableoid, oid, 'TEXT SEARCH DICTIONARY', dictnamespace, dictowner FROM pg_ts_dict
          UNION ALL SELECT tableoid, oid, 'PUBLICATION', 0, pubowner FROM pg_publication WHERE pubname NOT LIKE {Scope.OwnNames}
          ) owned (class, id, kind, schema, owner) WHERE id >= 16384
        ) o (class, id, part, kind, schema, owner, acl, type)
        """;

    /// <summary>
    /// A user's object lists only what differs from its defaults. initdb records no first privileges for information_schema, whose
    /// views differ between versions, so only that schema itself counts. 2200 is the schema public.
    /// </summary>
    private const string Query = $"""
        WITH marked AS (
          SELECT o.*, nspname, type = 'F' OR id < 16384 AND type <> 'd' AND id <> 2200 OR (class, id) IN (
            SELECT classid, objid FROM pg_depend WHERE deptype = 'e' OR deptype = 'i' AND classid <> 'pg_class'::regclass) AS installed
          FROM {Objects} LEFT JOIN pg_namespace n ON n.oid = schema
          WHERE coalesce(nspname, '') !~ '^(pg_temp|pg_toast|{Scope.OwnSchema}$)'
            AND (nspname IS DISTINCT FROM 'information_schema' OR type = 'n')),
        objects AS MATERIALIZED (
          SELECT m.*, row_number() OVER () AS position,
            coalesce(CASE WHEN installed THEN initprivs END, acldefault(type::"char", owner)) AS initial,
            CASE class WHEN 'pg_default_acl'::regclass THEN concat('FOR ROLE ', owner::regrole, ' IN SCHEMA ' || quote_ident(nspname))
              ELSE (pg_identify_object(class, id, 0)).identity END AS identity
          FROM marked m LEFT JOIN pg_init_privs ON (classoid, objoid, objsubid) = (class, id, part) WHERE acl IS NOT NULL OR NOT installed)
        SELECT class, id, kind, identity,
          CASE part WHEN 0 THEN '' ELSE (SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = id AND attnum = part) END,
          pg_get_userbyid(owner)::text, coalesce(quote_ident(nspname), ''), installed, e.*
        FROM objects LEFT JOIN LATERAL (
          SELECT privilege_type, CASE grantee WHEN 0 THEN '{Privilege.Public}' WHEN owner THEN '' ELSE pg_get_userbyid(grantee)::text END,
            CASE WHEN is_held AND grantor <> owner THEN pg_get_userbyid(grantor)::text ELSE '' END, is_option,
            bool_or(is_held), bool_or(NOT is_held), min(ordinality) FILTER (WHERE is_held) AS place
          FROM (VALUES (acl, true), (initial, false)) v (items, is_held),
            aclexplode(CASE WHEN cardinality(items) > 0 THEN items END) WITH ORDINALITY, unnest(ARRAY[false, is_grantable]) is_option
          WHERE acl IS NOT NULL AND NOT (installed AND grantee IN (owner, grantor) AND NOT (is_held AND is_option))
          GROUP BY 1, 2, 3, 4 HAVING installed OR bool_or(is_held) <> bool_or(NOT is_held)) e ON true
        WHERE identity IS NOT NULL ORDER BY position, place NULLS FIRST, is_option
        """;

    public (uint Class, uint Id) Address { get; init; }

    /// <summary>In the order of the access control list.</summary>
    public OrderedDictionary<Privilege, (bool IsHeld, bool IsDefault)> Privileges { get; init; } = [];

    public bool IsDefaults => Identity.StartsWith("FOR ROLE ", StringComparison.Ordinal);

    /// <summary>Whether it is listed whenever it exists, and has an owner to carry over.</summary>
    public bool IsOwned => !IsInstalled && !IsDefaults && Column is "";

    /// <summary>A name that is the same on every server, also in a rehearsal's database.</summary>
    public string Name => Kind == Database ? "the database"
        : Statements.Plain($"{Kind.ToLowerInvariant()} {Identity}{(Column is "" ? "" : ".")}{Column}");

    /// <summary>Lists all objects of a database. The session must be in a transaction exactly if <paramref name="isNested"/>.</summary>
    public static async Task<List<Securable>> ListAsync(NpgsqlConnection session, bool isNested, CancellationToken cancellation)
    {
        List<Securable> all = [];
        await session.ExecuteAsync($"{(isNested ? "SAVEPOINT list" : "BEGIN")}; SET LOCAL quote_all_identifiers = on", cancellation);
        _ = await session.RowsAsync(Query, Add, cancellation);
        await session.ExecuteAsync(isNested ? "ROLLBACK TO list; RELEASE list" : "COMMIT", cancellation);
        return all;

        bool Add(NpgsqlDataReader row)
        {
            if (all is not [.., var last] || (last.Address, last.Column) != (row.Address(), row.GetString(4)))
            {
                all.Add(new(row.GetString(2), row.GetString(3), row.GetString(4), row.GetString(5), row.GetString(6), row.GetBoolean(7))
                {
                    Address = row.Address(),
                });
            }

            return row.IsDBNull(8) || all[^1].Privileges.TryAdd(
                new(row.GetString(8), row.GetString(9), row.GetString(10), row.GetBoolean(11)), (row.GetBoolean(12), row.GetBoolean(13)));
        }
    }

    /// <summary>The statements that grant or revoke privileges which differ only in their type. They need a transaction.</summary>
    public string[] Change(IReadOnlyList<Privilege> alike, bool grants)
    {
        var (_, grantee, grantor, isOption) = alike[0];
        string who = grantee == Privilege.Public ? "PUBLIC" : Quote.Name(grantee is "" ? Owner : grantee);
        string what = string.Join(", ", alike.Select(privilege => Column is "" ? privilege.Type : $"{privilege.Type} ({Column})"))
            + $" ON {(Kind == "SERVER" ? "FOREIGN SERVER" : Kind)} {(IsDefaults ? "" : Identity)}";
        string statement = (IsDefaults ? $"ALTER DEFAULT PRIVILEGES {Identity} " : "") + (grants
            ? $"GRANT {what} TO {who}{(isOption ? " WITH GRANT OPTION" : "")}"
            : $"REVOKE {(isOption ? "GRANT OPTION FOR " : "")}{what} FROM {who} CASCADE");
        return grantor is "" ? [statement] : [$"SET LOCAL ROLE {Quote.Name(grantor)}", statement, "RESET ROLE"];
    }
}
