using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Local.Imports;

/// <summary>Logs in to the source of an import or the target of an export, before any cluster is changed.</summary>
internal static class OtherServer
{
    /// <exception cref="CliException">It cannot be reached, or refuses the login.</exception>
    public static async Task<int> MajorAsync(string uri, ImportDirection direction, CancellationToken cancellation)
    {
        var other = Conninfo.Parse(uri);
        var server = new Server(direction == ImportDirection.Import ? "source" : "target", other.ToConnectionString());
        await using var connection = await server.OpenAsync(other.Database, cancellation);
        return connection.PostgreSqlVersion.Major;
    }
}
