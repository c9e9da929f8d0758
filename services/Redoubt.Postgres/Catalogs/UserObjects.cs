namespace Redoubt.Postgres.Catalogs;

/// <summary>SQL conditions on <c>pg_class c</c> and <c>pg_namespace n</c> that select the user's own objects.</summary>
internal static class UserObjects
{
    /// <summary>Holds what an import or export creates for itself, on either side.</summary>
    public const string OwnSchema = "redoubt_import";

    /// <summary>The library that a cutover makes the old server's databases preload. It does not exist, so their logins fail.</summary>
    public const string FenceLibrary = "database_has_moved";

    /// <summary>The <c>LIKE</c> pattern of an import's publications, subscriptions and slots.</summary>
    public const string OwnNames = @"'redoubt\_%'";

    public const string UserSchema = $"n.nspname !~ '^pg_' AND n.nspname NOT IN ('information_schema', '{OwnSchema}')";

    public const string Relations = "pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace";

    /// <summary>The session setting with the OIDs of the relations that an import leaves out.</summary>
    public const string SkipParameter = OwnSchema + ".skipped";

    /// <summary>The user leaves the relation out.</summary>
    public const string Skipped = $"c.oid IN (SELECT unnest(string_to_array(current_setting('{SkipParameter}', true), ' ')::oid[]))";
}
