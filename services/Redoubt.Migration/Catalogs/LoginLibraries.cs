using Npgsql;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Catalogs;

/// <summary>Finds the libraries that roles and databases preload. PostgreSQL stores any name, and then refuses the logins.</summary>
internal static class LoginLibraries
{
    private const string Settings = """
        SELECT setting, concat_ws(' in ', CASE setrole WHEN 0 THEN 'all roles' ELSE 'role ' || setrole::regrole END, 'database ' || datname)
        FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
        """;

    /// <summary>Lists each library as <c>LOAD</c> takes it, with a phrase for its user, such as <c>role web</c>.</summary>
    public static async Task<List<(string Library, string User)>> ListAsync(NpgsqlConnection session, CancellationToken cancellation) =>
        [.. from row in await session.TableAsync(Settings, cancellation) from library in In(row[0]) select (library, row[1])];

    /// <summary>The libraries that one element of <c>setconfig</c> preloads.</summary>
    internal static IEnumerable<string> In(string setting) =>
        setting.Split('=', 2) is [("session_preload_libraries" or "local_preload_libraries") and var name, var list]
            ? SetClause.Elements(list).Where(file => file.Length > 0)
                .Select(file => name[0] == 'l' && !file.Contains('/') ? $"$libdir/plugins/{file}" : file)
            : [];
}
