namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>Draws the physical slot of a batch. The servers' WAL differs, so each must have what it had before a fault.</summary>
internal sealed class PhysicalSlot(Random random)
{
    private const string Slot = "pg_replication_slots WHERE slot_name = 'physical'";
    private bool _exists;
    private Answers? _before;

    /// <summary>Creates, advances or drops it, or leaves it behind.</summary>
    public async Task StepAsync(SessionPair sessions)
    {
        int draw = random.Next(6);
        if (!_exists)
        {
            _exists = true;
            await sessions.RunAsync(null, "SELECT slot_name FROM pg_create_physical_replication_slot('physical', true)");
        }
        else if (draw < 4)
        {
            await sessions.RunAsync(null, "SELECT slot_name FROM pg_replication_slot_advance('physical', pg_current_wal_lsn())");
        }
        else if (draw == 4)
        {
            _exists = false;
            await sessions.RunAsync(null, "SELECT pg_drop_replication_slot('physical')");
        }
    }

    /// <summary>Notes the slot's position, and the WAL that it holds.</summary>
    public async Task BeforeAsync(SessionPair sessions, Fault fault)
    {
        _exists &= fault != Fault.Branch;
        _before = null;
        if (_exists)
        {
            _ = await sessions.AskAsync("SELECT pg_logical_emit_message(false, 'flush', '', true)");
            _before = await sessions.AskAsync(
                $"SELECT restart_lsn, upto, {Records("restart_lsn", "upto")} FROM pg_current_wal_flush_lsn() upto, {Slot}");
        }
    }

    public async Task CompareAsync(SessionPair sessions, Journal journal, Fault fault)
    {
        if (_before is { } before)
        {
            var answers = await sessions.AskAsync(Question(before.Redoubt), Question(before.Stock));
            journal.Check(null, "whether the physical slot has kept its LSN and WAL", answers, answers is { Redoubt: "t|t", Stock: "t|t" });
        }

        string Question(string noted)
        {
            string[] columns = noted.Split('|');

            // Stock too saves a slot's position only at a checkpoint.
            string position = $"restart_lsn {(fault == Fault.Wipe ? "<=" : "=")} '{columns[0]}'";
            return $"SELECT {position}, {Records($"'{columns[0]}'", $"'{columns[1]}'")} = '{columns[2]}' FROM {Slot}";
        }
    }

    /// <summary>Reading the records checks their CRCs and their chain.</summary>
    private static string Records(string from, string to) =>
        $"(SELECT sum(count) || ':' || sum(combined_size) FROM pg_get_wal_stats({from}, {to}))";
}
