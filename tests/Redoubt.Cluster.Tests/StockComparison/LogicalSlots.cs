namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>Draws the logical slots of a batch, and compares what they deliver of each seed's transactions.</summary>
internal sealed class LogicalSlots(Random random, Journal journal)
{
    private const int Most = 2;
    private readonly List<Slot> _slots = [];
    private int _made;

    /// <summary>No transaction may be prepared, because a new slot would wait for it.</summary>
    public async Task CreateAsync(SessionPair sessions)
    {
        if (_slots.Count == 0 || (_slots.Count < Most && random.Next(2) == 0))
        {
            var slot = new Slot($"logical{_made++}");
            _slots.Add(slot);
            string arguments = $"'{slot.Name}', 'test_decoding', twophase => {random.Next(2) == 0}";
            await sessions.RunAsync(null, $"SELECT slot_name FROM pg_create_logical_replication_slot({arguments})");
        }
    }

    /// <summary>Each slot is read, advanced or left behind.</summary>
    public async Task ConsumeAsync(SessionPair sessions)
    {
        foreach (var slot in _slots)
        {
            switch (random.Next(4))
            {
                case < 2:
                    await CompareAsync(sessions, slot, "get");
                    break;
                case 2:
                    await CompareAsync(sessions, slot, "peek");
                    await sessions.RunAsync(
                        null, $"SELECT slot_name FROM pg_replication_slot_advance('{slot.Name}', pg_current_wal_lsn())");
                    break;
            }
        }
    }

    /// <summary>Reads each slot to its end, and drops it.</summary>
    public async Task DropAsync(SessionPair sessions)
    {
        foreach (var slot in _slots)
        {
            await CompareAsync(sessions, slot, "get");
            await sessions.RunAsync(null, $"SELECT pg_drop_replication_slot('{slot.Name}')");
        }

        _slots.Clear();
    }

    public void Expect(Fault fault)
    {
        if (fault == Fault.Branch)
        {
            _slots.Clear();
        }

        // Stock too saves a slot's position only at a checkpoint.
        _slots.ForEach(slot => slot.MayRepeat |= fault == Fault.Wipe);
    }

    /// <summary>Each seed's committed transactions. Their changes are sorted, because the order depends on where rows lie.</summary>
    private static ILookup<int, string> Transactions(string answer)
    {
        var transactions = new List<(int Seed, string Changes)>();
        var changes = new List<string>();
        var prepared = new Dictionary<string, List<string>>();
        foreach (string line in answer.Split('\n'))
        {
            switch (line.Split(' ', 3))
            {
                case ["BEGIN"]:
                    changes = [];
                    break;
                case ["table", ..]:
                    changes.Add(line["table ".Length..]);
                    break;
                case ["PREPARE", "TRANSACTION", var name]:
                    prepared[name] = changes;
                    break;
                case ["COMMIT", "PREPARED", var name]:
                    // PostgreSQL sends no PREPARE for a transaction that has logged no change.
                    Commit(prepared.Remove(name, out var committed) ? committed : []);
                    break;
                case ["COMMIT"]:
                    Commit(changes);
                    break;
            }
        }

        return transactions.ToLookup(transaction => transaction.Seed, transaction => transaction.Changes);

        void Commit(List<string> committed)
        {
            var bySchema = committed.Order(StringComparer.Ordinal).GroupBy(change => change[..change.IndexOf('.')]);
            transactions.AddRange(bySchema.Select(schema => (Workload.SeedOf(schema.Key), string.Join('\n', schema))));
        }
    }

    private async Task CompareAsync(SessionPair sessions, Slot slot, string verb)
    {
        string sql = $"SELECT data FROM pg_logical_slot_{verb}_changes('{slot.Name}', NULL, NULL, 'include-xids', '0')";
        journal.Add(null, sql + ";");
        var answers = await sessions.AskAsync(sql);
        var onRedoubt = Transactions(answers.Redoubt);
        var onStock = Transactions(answers.Stock);
        foreach (int seed in onRedoubt.Concat(onStock).Select(group => group.Key).Distinct().Where(seed => !journal.HasFailed(seed)))
        {
            string[] got = [.. onRedoubt[seed]], fresh = [.. onStock[seed]], before = slot.Delivered.GetValueOrDefault(seed, []);
            int repeated = slot.MayRepeat ? Math.Max(0, got.Length - fresh.Length) : 0;
            string[] wanted = [.. before.TakeLast(repeated), .. fresh];
            int equal = got.AsSpan().CommonPrefixLength(wanted);
            journal.Compare(
                seed, $"what {slot.Name} delivers after {equal} equal transactions",
                new Answers(string.Join('\n', got[equal..]), string.Join('\n', wanted[equal..])));
            slot.Delivered[seed] = [.. before, .. fresh];
        }

        slot.MayRepeat = false;
    }

    private sealed record Slot(string Name)
    {
        /// <summary>Each seed's transactions so far.</summary>
        public Dictionary<int, string[]> Delivered { get; } = [];

        /// <summary>Whether it may begin with the last of those again.</summary>
        public bool MayRepeat { get; set; }
    }
}
