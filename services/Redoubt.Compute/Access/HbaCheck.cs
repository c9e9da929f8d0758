using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Access;

/// <summary>Asks a running server to check its pg_hba.conf before it loads the file.</summary>
internal static class HbaCheck
{
    private const string FirstError = "SELECT error FROM pg_catalog.pg_hba_file_rules WHERE error IS NOT NULL ORDER BY line_number LIMIT 1";

    public static async Task<RejectedParameter?> ComplaintAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        await connection.ScalarAsync<string>(FirstError, cancellation).ConfigureAwait(false) is { } error
            ? new RejectedParameter("pg_hba.conf", "", error)
            : null;
}
