using System.Collections.Concurrent;
using System.Net.Sockets;
using Npgsql;
using Redoubt.Control.Replicas;
using Redoubt.Local.Children;

namespace Redoubt.Local.Supervision;

/// <summary>Replicas that are about to be removed. The port for reads sends them no clients. Thread-safe.</summary>
internal sealed class LocalDrain
{
    private readonly ConcurrentDictionary<ManagedProcess, bool> _draining = new();

    public bool Has(ManagedProcess replica) => _draining.ContainsKey(replica);

    /// <summary>Returns when the replica may stop. It gets no clients until <see cref="End"/>.</summary>
    /// <returns>False when sessions may still be busy.</returns>
    public Task<bool> RunAsync(ManagedProcess replica, string connectionString, CancellationToken cancellation)
    {
        _draining[replica] = true;
        return ReplicaDrain.WaitAsync(2 * ReadPort.LookEvery, end => CountAsync(connectionString, end), TimeProvider.System, cancellation);
    }

    public void End(ManagedProcess replica) => _draining.TryRemove(replica, out _);

    private static async Task<long?> CountAsync(string connectionString, CancellationToken cancellation)
    {
        try
        {
            await using var connection = new NpgsqlConnection(connectionString);
            await connection.OpenAsync(cancellation);
            await using var command = new NpgsqlCommand(ReplicaDrain.BusySessions, connection);
            return (long?)await command.ExecuteScalarAsync(cancellation);
        }
        catch (NpgsqlException e)
        {
            // A server that does not listen, starts or stops has no sessions. One that refuses the login may have.
            return e.InnerException is SocketException || e.SqlState == PostgresErrorCodes.CannotConnectNow ? 0 : null;
        }
    }
}
