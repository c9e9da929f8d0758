using Redoubt.Postgres.Catalogs;

namespace Redoubt.Migration.Servers;

/// <summary>Which objects belong to the user, as conditions on <c>pg_class c</c> and <c>pg_namespace n</c>.</summary>
public static class Scope
{
    /// <summary>Holds what an import or export creates for itself, on either side.</summary>
    public const string OwnSchema = UserObjects.OwnSchema;

    /// <summary>The <c>LIKE</c> pattern of its publications, subscriptions and slots.</summary>
    public const string OwnNames = UserObjects.OwnNames;

    public const string UserSchema = UserObjects.UserSchema;

    /// <summary>The relation is one that <c>pg_dump</c> creates, not an extension, and it is not skipped.</summary>
    public const string UserRelation = $"""
        {UserSchema} AND NOT {Skipped} AND NOT EXISTS (
          SELECT FROM pg_depend e WHERE e.classid = 'pg_class'::regclass AND e.objid = c.oid AND e.deptype = 'e')
        """;

    /// <summary>Logical replication carries the table's rows. A partitioned table's rows are those of its partitions.</summary>
    public const string ReplicatedTable = $"c.relkind = 'r' AND c.relpersistence = 'p' AND {UserRelation}";

    /// <summary>What the conditions select from.</summary>
    public const string Relations = UserObjects.Relations;

    /// <summary>Lists the databases that move when none are named. Those of the hosting services admit no customer.</summary>
    public const string Databases = $"""
        SELECT datname::text FROM pg_database
        WHERE datallowconn AND datconnlimit <> -2 AND datname NOT IN
          ('template0', 'template1', 'rdsadmin', 'cloudsqladmin', 'alloydbadmin', 'azure_maintenance', 'azure_sys')
          AND NOT starts_with(datname, '{OwnSchema}_')
        ORDER BY 1
        """;

    /// <summary>The user leaves the relation out.</summary>
    internal const string Skipped = UserObjects.Skipped;
}
