using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>Checks that <c>spec.database</c> and its owner exist. The agent creates them only together with the cluster.</summary>
internal static class DeclaredDatabase
{
    /// <summary>The sentence for a database or owner that the manifest names and the serving primary lacks; otherwise null.</summary>
    public static async Task<string?> MissingAsync(Manifest? manifest, ClusterStatus status, CancellationToken cancellation)
    {
        if (manifest?.Has("spec.database") != true || status.Endpoints?.Primary is null
            || !status.Processes.Any(process => process is { Role: ProcessRoles.Primary, State: ProcessStates.Ready }))
        {
            return null;
        }

        string? name = manifest.Has("spec.database.name") ? manifest.Spec.Database.Name : null;
        var owner = manifest.Spec.Database.Owner;
        try
        {
            await using var session = new NpgsqlConnection(LocalDatabase.ConnectionString(status, name ?? "postgres"));
            await session.OpenAsync(cancellation);
            await using var role = new NpgsqlCommand("SELECT 1 FROM pg_catalog.pg_roles WHERE rolname = $1", session);
            _ = role.Parameters.AddWithValue(owner);
            return manifest.Has("spec.database.owner") && await role.ExecuteScalarAsync(cancellation) is null
                ? $"Missing: The role '{owner}' of spec.database.owner does not exist; create it by SQL."
                : null;
        }
        catch (NpgsqlException e)
        {
            // Only a missing database is reported. Other errors may come from the manifest's own pg_hba.conf rules.
            return name is not null && e.SqlState == PostgresErrorCodes.InvalidCatalogName
                ? $"Missing: The database '{name}' does not exist; create it by SQL, or bring it back with ./redoubt recover database."
                : null;
        }
    }
}
