using System.Buffers.Binary;
using System.Globalization;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>
/// The parameters that a standby needs at least to replay the log. They are the primary's current ones, or more: a standby without a
/// primary replays from an old checkpoint, through restarts with other values. What one start learns holds for the agent's later ones.
/// </summary>
internal sealed class StandbyMinimums(PgVersion version)
{
    private const int ParameterChangeLength = 28; // xl_parameter_change, access/xlog_internal.h
    private const int PreparedIndex = 3;
    private const int DefaultOrigins = 10;
    private const int SpareOrigins = 64;

    /// <summary>In the order of xl_parameter_change.</summary>
    private static readonly string[] Names =
        ["max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions", "max_locks_per_transaction"];

    private readonly int[] _minimums = new int[Names.Length];
    private int[] _running = [];
    private ControlState? _control;
    private int _origins;
    private bool _hasDied;
    private int _preparedAtStart;
    private int _preparedInReplay;

    private string OriginsName => version < PgVersion.Pg18 ? "max_replication_slots" : "max_active_replication_origins";

    /// <summary>Computes the minimums for a new start of PostgreSQL.</summary>
    /// <param name="control">State at the position as of which the data directory is made.</param>
    public void Begin(ControlState control, int prepared, int origins, IReadOnlyDictionary<string, string> user)
    {
        _control = control;
        _preparedAtStart = prepared;
        _preparedInReplay = 0;
        Raise(
        [
            control.MaxConnections, control.MaxWorkerProcesses, control.MaxWalSenders, control.MaxPreparedTransactions,
            control.MaxLocksPerTransaction,
        ]);
        _running = [.. Names.Select((name, i) => Math.Max(_minimums[i], Given(user, name, 0)))];

        // The log does not say how many origins the primary allows, and replay ends PostgreSQL at the first one too many.
        if (_hasDied || (origins > 0 && origins >= Given(user, OriginsName, DefaultOrigins)))
        {
            _origins = Math.Max(_origins, (2 * origins) + SpareOrigins);
        }
    }

    /// <summary>Records that PostgreSQL has exited by itself.</summary>
    public void Died() => _hasDied = true;

    public IEnumerable<(string Name, string Value)> Parameters(IReadOnlyDictionary<string, string> user) =>
        Names.Zip(_minimums).Concat(_origins > 0 ? [(OriginsName, _origins)] : [])
            .Select(p => (p.Item1, Math.Max(p.Item2, Given(user, p.Item1, 0)).ToString(CultureInfo.InvariantCulture)));

    /// <summary>Checks a record before PostgreSQL replays it, and raises the minimums if it requires that.</summary>
    /// <exception cref="OutdatedReplicaException">The running PostgreSQL cannot replay it; the next one can.</exception>
    public void Admit(in WalRecord record)
    {
        if (_control!.IsOutgrownBy(record))
        {
            var values = new int[Names.Length];
            for (var i = 0; i < values.Length; i++)
            {
                values[i] = BinaryPrimitives.ReadInt32LittleEndian(record.Bytes[^ParameterChangeLength..][(i * sizeof(int))..]);
            }

            Raise(values);
        }
        else if (record.IsOfPrepared && record.End <= _control.Lsn)
        {
            // Before the log's first change of parameters, nothing but the transactions tells how many the primary allowed.
            _preparedInReplay = Math.Max(0, _preparedInReplay + (record.IsPrepare ? 1 : -1));
            var needed = _preparedAtStart + _preparedInReplay;
            if (needed > _running[PreparedIndex])
            {
                _minimums[PreparedIndex] = Math.Max(_minimums[PreparedIndex], (4 * needed) + 16);
            }
        }
        else
        {
            return;
        }

        if (Names.Where((_, i) => _minimums[i] > _running[i]).ToList() is [_, ..] grown)
        {
            // With a value that is too low, PostgreSQL would pause the replay and wait for an administrator.
            throw new OutdatedReplicaException(
                $"the primary's parameters were raised, and a replica's must not be lower ({string.Join(", ", grown)})");
        }
    }

    private static int Given(IReadOnlyDictionary<string, string> user, string name, int byDefault) =>
        (int)Math.Round(ParameterValue.Number(user.GetValueOrDefault(name)) ?? byDefault);

    private void Raise(int[] values)
    {
        for (var i = 0; i < values.Length; i++)
        {
            _minimums[i] = Math.Max(_minimums[i], values[i]);
        }
    }
}
