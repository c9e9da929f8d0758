using Npgsql;
using Redoubt.History.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Past;

/// <summary>One state of the cluster or of a branch: a temporary branch with a PostgreSQL of its own. It is writable.</summary>
internal sealed class PastServer(BranchLease branch, IBranchServer server, string bin) : IAsyncDisposable
{
    /// <summary>Not template0 (<c>Template0DbOid</c>), and not what an interrupted DROP DATABASE has left.</summary>
    private const string OfUsers = "oid <> 4 AND datconnlimit <> -2";

    private IReadOnlyList<(uint Oid, string Name)> _databases = [];
    private Task? _disposed;

    /// <summary>The state has every WAL record that ends at or below this LSN.</summary>
    public ulong Lsn => branch.Branch.Lsn;

    /// <summary>The volume whose state it is: the cluster's or a branch's.</summary>
    public string SourceVolume => branch.Branch.ParentVolume;

    /// <summary>Whether transactions were prepared in that state. They are rolled back here.</summary>
    public bool HadPreparedTransactions { get; private set; }

    /// <summary>The branch scripts (<c>--script</c>) that have run in this state, each identified by its transaction's XID.</summary>
    public IReadOnlyList<uint> Scripts { get; private set; } = [];

    public string Superuser => new NpgsqlConnectionStringBuilder(server.ConnectionString).Username!;

    /// <summary>A database that takes connections, for reading the shared catalogs.</summary>
    public Database AnyDatabase => Database(new NpgsqlConnectionStringBuilder(server.ConnectionString).Database!);

    public Database Database(string name) => new(server.ConnectionString, bin, name);

    /// <summary>All but template0, by name. Each takes connections here, also one with <c>ALLOW_CONNECTIONS false</c>.</summary>
    public Task<IReadOnlyList<(uint Oid, string Name)>> DatabasesAsync(CancellationToken cancellation = default) =>
        cancellation.IsCancellationRequested
            ? Task.FromCanceled<IReadOnlyList<(uint Oid, string Name)>>(cancellation)
            : Task.FromResult(_databases);

    /// <summary>Opens all databases, and rolls back prepared transactions, whose locks nobody would release.</summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        await using var session = await AnyDatabase.OpenAsync(cancellation);
        var databases = await session.RowsAsync(
            $"SELECT oid::int8, datname::text, datallowconn FROM pg_database WHERE {OfUsers} ORDER BY datname",
            row => (Oid: (uint)row.GetInt64(0), Name: row.GetString(1), IsOpen: row.GetBoolean(2)),
            cancellation);
        _databases = [.. databases.Select(database => (database.Oid, database.Name))];
        Scripts = await session.RowsAsync(
            "SELECT xmin::text::int8 FROM pg_shseclabel WHERE objoid = 0 AND starts_with(provider, 'redoubt script ')",
            row => (uint)row.GetInt64(0), cancellation);
        var prepared = await session.RowsAsync(
            "SELECT dbid::int8, gid FROM pg_prepared_xact()", row => (Oid: (uint)row.GetInt64(0), Gid: row.GetString(1)), cancellation);
        HadPreparedTransactions = prepared.Count > 0;

        // A prepared transaction may have locked the row of a closed database, so those in open databases end first.
        await RollBackAsync(isOpen: true);
        if (databases.Exists(database => !database.IsOpen))
        {
            await session.ExecuteAsync(
                $"SET lock_timeout = '1s'; UPDATE pg_database SET datallowconn = true WHERE NOT datallowconn AND {OfUsers}", cancellation);
            await RollBackAsync(isOpen: false);
        }

        async Task RollBackAsync(bool isOpen)
        {
            foreach (var database in databases.Where(d => d.IsOpen == isOpen && prepared.Exists(p => p.Oid == d.Oid)))
            {
                await using var there = await Database(database.Name).OpenAsync(cancellation);
                foreach (var (_, gid) in prepared.Where(p => p.Oid == database.Oid))
                {
                    await there.ExecuteAsync($"ROLLBACK PREPARED {Quote.Literal(gid)}", cancellation);
                }
            }
        }
    }

    /// <summary>Stops the server and deletes the branch. It may be called more than once.</summary>
    public ValueTask DisposeAsync() => new(_disposed ??= EndAsync());

    private async Task EndAsync()
    {
        await using (branch)
        {
            await server.DisposeAsync();
        }
    }
}
