using Npgsql;
using Redoubt.Migration.Rights;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Schemas;

/// <summary>Creates throwaway databases, one at a time, and the roles that their objects name.</summary>
/// <param name="mark">
/// On a server that is used otherwise too: the name of the database, and the comment of the roles. Null: the whole server is thrown away.
/// </param>
internal sealed class Scratch(Endpoint server, string? mark) : IAsyncDisposable
{
    private static readonly TimeSpan CleanupLimit = TimeSpan.FromSeconds(20);
    private string? _database;

    public Endpoint Server => server;

    /// <summary>Whether each database gets the name of its original, which pg_cron requires.</summary>
    public bool KeepsNames => mark is null;

    /// <summary>Replaces the last database by an empty one for a dump, and opens it. The roles can do nothing.</summary>
    public async Task<NpgsqlConnection> CreateAsync(SchemaDump dump, IEnumerable<string> roles, CancellationToken cancellation)
    {
        await using (var session = await server.OpenBesideAsync("", cancellation))
        {
            await DropAsync(session, cancellation);
            _database = mark ?? dump.Database;
            await DropAsync(session, cancellation);
            var missing = roles.Except(await RoleFact.NamesAsync(session, cancellation))
                .Where(role => !role.StartsWith("pg_", StringComparison.Ordinal));
            await session.CommitAsync(
                missing.SelectMany(role => RoleFact.Create(role, session).Append($"COMMENT ON ROLE {Quote.Name(role)} IS '{mark}'")),
                cancellation);
            if (await session.TryAsync(dump.CreateDatabase(_database, session.PostgreSqlVersion.Major), cancellation) is { } error)
            {
                throw new CliException($"Database \"{dump.Database}\" cannot be created on the target: {error}.");
            }
        }

        var scratch = await server.OpenAsync(_database, cancellation);
        await scratch.TryAsync("SET session_replication_role = replica", cancellation); // the dump may have event triggers
        return scratch;
    }

    /// <summary>Drops the database and the roles, including those that a killed run has left under the same mark.</summary>
    public async ValueTask DisposeAsync()
    {
        if (mark is not null)
        {
            const string Roles = "SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE shobj_description(oid, 'pg_authid') = $1";
            using var limit = new CancellationTokenSource(CleanupLimit);
            await using var session = await server.OpenBesideAsync("", limit.Token);
            await DropAsync(session, limit.Token);
            await session.CommitAsync(await session.TextsAsync(Roles, limit.Token, mark), limit.Token);
        }
    }

    private Task DropAsync(NpgsqlConnection session, CancellationToken cancellation) =>
        (mark ?? _database) is { } name ? session.RunAsync($"DROP DATABASE IF EXISTS {Quote.Name(name)}", cancellation)
        : Task.CompletedTask;
}
