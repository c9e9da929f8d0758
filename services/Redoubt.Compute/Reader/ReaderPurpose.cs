using System.Globalization;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Replica;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>The base of a reader's two kinds of server. It sets where they listen, and parameters that the user cannot change.</summary>
internal abstract class ReaderPurpose(string socketFolder, ServerSettings settings) : IReplicaPurpose, IAsyncDisposable
{
    private static readonly (string Name, string Value)[] Fixed =
    [
        ("wal_level", "logical"),

        // The primary's slot already keeps the catalog rows that decoding needs, and the primary must keep nothing else for a reader.
        ("hot_standby_feedback", "off"),
        ("recovery_min_apply_delay", "0"),
        ("max_standby_streaming_delay", "10s"),
        ("wal_receiver_status_interval", "10s"),

        // The agent frees WAL, and gets it from storage again. A sink may be away for any time.
        ("max_slot_wal_keep_size", "-1"),
        ("wal_keep_size", "0"),
        ("wal_recycle", "off"),
        ("wal_sender_timeout", "0"),
        ("statement_timeout", "0"),
        ("lock_timeout", "0"),
        ("transaction_timeout", "0"),
        ("idle_session_timeout", "0"),
        ("idle_in_transaction_session_timeout", "0"),
        ("default_transaction_isolation", "read committed"),
        ("event_triggers", "off"),

        // The reader has less memory than the primary, whose settings it would otherwise use.
        ("shared_buffers", "32MB"),
        ("huge_pages", "off"),
        ("logical_decoding_work_mem", "64MB"),
        ("debug_logical_replication_streaming", "buffered"),
        ("max_parallel_workers_per_gather", "0"),
        ("reserved_connections", "0"),
        ("superuser_reserved_connections", "0"),
    ];

    private static readonly (string Name, int Least)[] Minimums =
        [("max_connections", 32), ("max_wal_senders", 4), ("max_replication_slots", 10)];

    private readonly TaskCompletionSource<AgentLogin> _served = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when PostgreSQL takes connections.</summary>
    public Task<AgentLogin> Served => _served.Task;

    /// <summary>The point at which the data directory is built. It is set once <see cref="FindStartAsync"/> has ended.</summary>
    protected ReplicaStart? Start { get; private set; }

    /// <summary>The LSN as of which the data directory is made.</summary>
    public Lsn Lsn => Start!.Control.Lsn;

    public async Task<ReplicaStart> FindStartAsync(VolumeWatch volume, CancellationToken cancellationToken) =>
        Start = await FindAsync(volume, cancellationToken).ConfigureAwait(false);

    public virtual void Complete(BootstrapData data, DataDirectory directory, ServerFiles files)
    {
    }

    public IEnumerable<string> Switches(ServerFiles files, IEnumerable<(string Name, string Value)> ofReplica)
    {
        var given = ofReplica.Concat(settings.InForce.Select(p => (Name: p.Key, p.Value))).ToLookup(p => p.Name, p => p.Value);
        (string Name, string Value)[] all =
        [
            ("unix_socket_directories", $"\"{files.SocketFolder}\",\"{socketFolder}\""),
            .. Fixed,
            .. Start!.Control.Version >= PgVersion.Pg18 ? [("idle_replication_slot_timeout", "0")] : Array.Empty<(string, string)>(),
            .. Minimums.Select(m => (m.Name, given[m.Name].Select(v => (int)Math.Round(ParameterValue.Number(v) ?? 0))
                .Append(m.Least).Max().ToString(CultureInfo.InvariantCulture))),
        ];
        return all.SelectMany(p => new[] { "-c", $"{p.Name}={p.Value}" });
    }

    public void Serve(AgentLogin login) => _served.TrySetResult(login);

    public virtual ValueTask DisposeAsync() => default;

    /// <exception cref="GoneException">The slot, its WAL or the pin does not exist.</exception>
    protected abstract Task<ReplicaStart> FindAsync(VolumeWatch volume, CancellationToken cancellationToken);
}
