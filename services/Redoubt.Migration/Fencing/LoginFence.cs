using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Catalogs;

namespace Redoubt.Migration.Fencing;

/// <summary>
/// Makes every login to a database fail, also a superuser's, by having it preload a library that does not exist (docs/decisions/0247).
/// The database's owner can set that. A replication worker preloads nothing, and the import's sessions give <see cref="Pass"/>.
/// </summary>
internal static class LoginFence
{
    public const string Parameter = "local_preload_libraries";

    /// <summary>The fence as it appears in <c>pg_db_role_setting.setconfig</c>.</summary>
    public const string Setting = $"{Parameter}={Library}";

    /// <summary>The startup option that overrides the setting, and so lets a session in.</summary>
    public const string Pass = $"-c {Parameter}=";

    /// <summary>A phrase that tells the user how to open a session that can lift the fence.</summary>
    public const string HowToConnect = $"with PGOPTIONS=\"{Pass} -c default_transaction_read_only=off\"";

    private const string Library = UserObjects.FenceLibrary;

    public static bool IsRaisedBy(Hold hold) => hold.Apply.EndsWith($"'{Library}'", StringComparison.Ordinal);

    /// <exception cref="CliException">The server admits a client, as one might that ignores the parameter.</exception>
    public static async Task ProveAsync(Endpoint source, string database, CancellationToken cancellation)
    {
        try
        {
            await using var client = await source.OpenAsClientAsync(database, cancellation);
        }
        catch (PostgresException e) when (e.MessageText.Contains(Library, StringComparison.Ordinal))
        {
            return;
        }

        throw new CliException($"Database \"{database}\" of the source cannot be fenced, because it still admits a login",
            $"remove {Parameter} from the options of the URI, and repeat the cutover.");
    }
}
