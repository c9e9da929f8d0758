using System.Text;
using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>A cluster-wide object, which no database's dump has: a role, a tablespace, or a database's own settings.</summary>
/// <param name="Kind">Such as <c>role</c> or <c>tablespace</c>.</param>
/// <param name="Name">The name without quotes.</param>
/// <param name="Password">A digest of a role's password. It is never shown.</param>
internal sealed record SharedObject(string Kind, uint Oid, string Name, string Definition, string Password)
{
    /// <summary>Without <c>datallowconn</c>, which is true in every past state.</summary>
    private const string All = $"""
        WITH settings AS (
          SELECT setdatabase, setrole, concat('SET ', unnest(setconfig)) AS line FROM pg_db_role_setting),
        objects (kind, catalog, oid, name, lines, acl, password) AS (
          SELECT 'role', 'pg_authid', oid, rolname::text, ARRAY[
              CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN rolcanlogin THEN 'LOGIN' END,
              CASE WHEN NOT rolinherit THEN 'NOINHERIT' END, CASE WHEN rolcreatedb THEN 'CREATEDB' END,
              CASE WHEN rolcreaterole THEN 'CREATEROLE' END, CASE WHEN rolreplication THEN 'REPLICATION' END,
              CASE WHEN rolbypassrls THEN 'BYPASSRLS' END, 'CONNECTION LIMIT ' || nullif(rolconnlimit, -1),
              'VALID UNTIL ' || rolvaliduntil]
            || ARRAY(
              SELECT format('IN ROLE %s WITH ADMIN %s, INHERIT %s, SET %s GRANTED BY %s', roleid::regrole, admin_option::text,
                inherit_option::text, set_option::text, grantor::regrole) FROM pg_auth_members WHERE member = r.oid ORDER BY 1)
            || ARRAY(SELECT line FROM settings WHERE setdatabase = 0 AND setrole = r.oid ORDER BY 1),
            NULL::aclitem[], sha256(textsend(rolpassword))::text FROM pg_authid r WHERE rolname <> '{AppRole.OfMaskedBranch}'
          UNION ALL SELECT 'database', 'pg_database', oid, datname::text, ARRAY[
              'OWNER ' || datdba::regrole, 'CONNECTION LIMIT ' || nullif(datconnlimit, -1), CASE WHEN datistemplate THEN 'IS_TEMPLATE' END,
              (SELECT 'TABLESPACE ' || spcname FROM pg_tablespace WHERE oid = dattablespace)]
            || ARRAY(
              SELECT concat(line, ' FOR ROLE ' || nullif(setrole, 0)::regrole) FROM settings WHERE setdatabase = d.oid ORDER BY 1),
            coalesce(datacl, acldefault('d', datdba)), NULL FROM pg_database d
          UNION ALL SELECT 'tablespace', 'pg_tablespace', oid, spcname::text, ARRAY['OWNER ' || spcowner::regrole] || spcoptions,
            coalesce(spcacl, acldefault('t', spcowner)), NULL FROM pg_tablespace
          UNION ALL SELECT 'grants on parameter', 'pg_parameter_acl', oid, parname, NULL, paracl, NULL FROM pg_parameter_acl
          UNION ALL SELECT 'settings of', 'pg_authid', 0::oid, 'all roles', array_agg(line ORDER BY line), NULL, NULL
            FROM settings WHERE setdatabase = 0 AND setrole = 0)
        SELECT kind, oid, textsend(name), textsend(array_to_string(
            lines || ARRAY(
                SELECT 'GRANT ' || item::text FROM unnest(acl) item WHERE item::text !~ '^{AppRole.OfMaskedBranch}=' ORDER BY 1)
              || ('COMMENT ' || quote_literal(shobj_description(oid, catalog::name))), chr(10))),
          CASE WHEN $1 AND (oid = 10 OR shobj_description(oid, 'pg_authid') = $2) THEN '' ELSE coalesce(password, '') END
        FROM objects
        """;

    /// <param name="forBranch">Leaves out the passwords that each branch has of its own: the superuser's and the application's.</param>
    public static async Task<List<SharedObject>> ReadAsync(Database any, bool forBranch, CancellationToken cancellation)
    {
        // The texts are fetched as bytes, because a shared catalog has each in the encoding of the database that wrote it.
        static string Text(NpgsqlDataReader row, int column) => Encoding.UTF8.GetString(row.GetFieldValue<byte[]>(column));

        await using var session = await any.OpenAsync(cancellation);
        return await session.RowsAsync(
            All,
            row => new SharedObject(row.GetString(0), row.Oid(1), Text(row, 2), Text(row, 3), row.GetString(4)),
            cancellation, forBranch, AppRole.Mark);
    }

    /// <summary>The objects that differ. A created or dropped database is left out, because the reports list it elsewhere.</summary>
    /// <param name="database">The only database that counts; null: all do.</param>
    public static List<SchemaChange> Compare(List<SharedObject> before, List<SharedObject> after, string? database)
    {
        var (earlier, later) = (before.ToDictionary(one => (one.Kind, one.Oid)), after.ToDictionary(one => (one.Kind, one.Oid)));
        return
        [
            .. from key in earlier.Keys.Union(later.Keys)
               let then = earlier.GetValueOrDefault(key)
               let now = later.GetValueOrDefault(key)
               where then != now
               where key.Kind != "database"
                   || (then is not null && now is not null && (database is null || database == then.Name || database == now.Name))
               orderby key.Kind, key.Oid
               select Change(then, now),
        ];
    }

    private static SchemaChange Change(SharedObject? then, SharedObject? now)
    {
        var named = now ?? then!;
        string change = (then, now) switch
        {
            (null, _) => "created",
            (_, null) => "dropped",
            _ => then.Name != now.Name ? "renamed" : "changed",
        };
        return new SchemaChange(change, named.Kind, named.Name)
        {
            EarlierName = change == "renamed" ? then!.Name : null,
            Before = then?.Definition,
            After = then is not null && now is not null && then.Password != now.Password
                ? $"{now.Definition}\n-- the password has changed".TrimStart()
                : now?.Definition,
        };
    }
}
