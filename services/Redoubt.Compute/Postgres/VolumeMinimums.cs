using System.Buffers.Binary;
using System.Globalization;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Raises the parameters without which PostgreSQL would not start on what the volume holds: prepared transactions and their locks,
/// replication slots and replication origins. Only a running server can drop those, so a low value would keep the cluster down.
/// </summary>
internal static class VolumeMinimums
{
    private const int DefaultSlots = 10;
    private const int DefaultLocks = 64;
    private const int DefaultConnections = 100;

    // ReplicationSlotOnDisk, slot.c: the header and the name come first.
    private const int DatabaseAt = 80;
    private const int PersistencyAt = 84;

    // pg_logical/replorigin_checkpoint, origin.c: a magic number, a ReplicationStateOnDisk for each origin, a CRC.
    private const int OriginsFrame = 8;
    private const int OriginLength = 16;

    /// <summary>What must be set instead of the user's values, each with its warning.</summary>
    /// <param name="data">The data directory; PostgreSQL may be running on it.</param>
    /// <param name="prepared">The prepared transactions that the volume holds.</param>
    public static IEnumerable<(string Name, string Value, string Warning)> Of(
        IReadOnlyDictionary<string, string> user, string data, PgVersion version, PreparedLoad prepared)
    {
        var states = Slots(data).ConvertAll(slot => slot.State);
        int slots = states.Count;
        bool hasLogical = states.Exists(state => Field(state, DatabaseAt) != 0);
        var origins = (Read(Path.Combine(data, "pg_logical", "replorigin_checkpoint")).Length - OriginsFrame) / OriginLength;
        var sharesLimit = version < PgVersion.Pg18;
        (string Name, int Default, int Count, string What)[] limits =
        [
            ("max_prepared_transactions", 0, prepared.Transactions, "prepared transactions"),
            sharesLimit && origins > slots
                ? ("max_replication_slots", DefaultSlots, origins, "replication origins")
                : ("max_replication_slots", DefaultSlots, slots, "replication slots"),
            ("max_active_replication_origins", DefaultSlots, sharesLimit ? 0 : origins, "replication origins"),
        ];
        foreach (var (name, byDefault, count, what) in limits)
        {
            var given = user.GetValueOrDefault(name, byDefault.ToString(CultureInfo.InvariantCulture));
            if (ParameterValue.Number(given) < count)
            {
                var needed = count.ToString(CultureInfo.InvariantCulture);
                yield return (name, needed, ParameterWarnings.Sentence(
                    name, given, $"it is raised to {needed}, because PostgreSQL does not start with less than the cluster has {what}"));
            }
        }

        // The lock tables have that many entries for each connection. Half of them must stay free for the clients.
        var connections = Math.Max(1, ParameterValue.Number(user.GetValueOrDefault("max_connections")) ?? DefaultConnections);
        var factor = version >= PgVersion.Pg19 ? 2 : 1; // since 19 the same value gives half the room, and the default is twice as high
        foreach (var (name, locks, scale) in new[]
            { ("max_locks_per_transaction", prepared.Locks, factor), ("max_pred_locks_per_transaction", prepared.PredicateLocks, 1) })
        {
            var given = user.GetValueOrDefault(name, (scale * DefaultLocks).ToString(CultureInfo.InvariantCulture));
            var least = Math.Ceiling(2.0 * scale * locks / connections);
            if (ParameterValue.Number(given) < least)
            {
                var needed = least.ToString(CultureInfo.InvariantCulture);
                yield return (name, needed, ParameterWarnings.Sentence(
                    name, given, $"it is raised to {needed}, because prepared transactions hold {locks} locks"));
            }
        }

        // Since 19 a logical slot raises effective_wal_level by itself.
        var level = user.GetValueOrDefault("wal_level", "replica");
        if (hasLogical && version < PgVersion.Pg19 && !level.Equals("logical", StringComparison.OrdinalIgnoreCase))
        {
            yield return ("wal_level", "logical", ParameterWarnings.Sentence(
                "wal_level", level, "it is raised to logical, because the cluster has logical replication slots; drop them first"));
        }
    }

    /// <summary>The persistent slots of a data directory; PostgreSQL deletes the others when it starts.</summary>
    public static List<(string Name, byte[] State)> Slots(string data)
    {
        string folder = Path.Combine(data, "pg_replslot");
        return (Directory.Exists(folder) ? Directory.GetDirectories(folder) : [])
            .Where(slot => !slot.EndsWith(".tmp", StringComparison.Ordinal))
            .Select(slot => (Name: Path.GetFileName(slot), State: Read(Path.Combine(slot, "state"))))
            .Where(slot => slot.State.Length >= PersistencyAt + sizeof(int) && Field(slot.State, PersistencyAt) == 0)
            .ToList();
    }

    private static uint Field(byte[] state, int offset) => BinaryPrimitives.ReadUInt32LittleEndian(state.AsSpan(offset));

    private static byte[] Read(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllBytes(path) : [];
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return []; // dropped meanwhile
        }
    }
}
