namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>
/// Seeds that share a pair of servers and a database. The batch's number draws what they share: faults, copies of the database and slots.
/// Those draws do not depend on which of its seeds run, so one seed alone meets the same events.
/// </summary>
internal sealed class Batch : IAsyncDisposable
{
    /// <summary>A seed divided by this is the number of its batch.</summary>
    public const int Size = 100;

    private readonly ServerPair _servers;
    private readonly Journal _journal;
    private readonly Random _random;
    private readonly Workload[] _workloads;
    private readonly LogicalSlots _logical;
    private readonly PhysicalSlot _physical;
    private SessionPair _sessions;
    private string _database = "postgres";
    private string? _source;
    private int _made;

    private Batch(ServerPair servers, SessionPair sessions, Journal journal, int number, int[] seeds)
    {
        _servers = servers;
        _sessions = sessions;
        _journal = journal;
        _random = Workload.Scatter(int.MaxValue - number);
        _workloads = [.. seeds.Select(seed => new Workload(seed))];
        _logical = new LogicalSlots(_random, journal);
        _physical = new PhysicalSlot(_random);
    }

    private enum Copy
    {
        None,
        WalLog,
        FileCopy,
        Tablespace,
    }

    /// <summary>A seed ends at its first difference, because its later answers would only repeat that.</summary>
    private Workload[] Running => [.. _workloads.Where(workload => !_journal.HasFailed(workload.Seed))];

    public static async Task<Journal> RunAsync(int major, int number, int[] seeds)
    {
        var journal = new Journal();
        await using var servers = await ServerPair.StartAsync(major, journal);
        try
        {
            await using var batch = new Batch(servers, await servers.ConnectAsync("postgres"), journal, number, seeds);
            await batch.RunAsync();
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            journal.Fail(null, $"{e}\n{servers.Logs()}");
        }

        return journal;
    }

    public ValueTask DisposeAsync() => _sessions.DisposeAsync();

    private async Task RunAsync()
    {
        var faults = Enum.GetValues<Fault>();
        Copy[] copies = [Copy.WalLog, Copy.FileCopy, Copy.None, _random.Next(2) == 0 ? Copy.Tablespace : Copy.None];
        _random.Shuffle(copies);
        _random.Shuffle(faults);

        await SetUpAsync();
        foreach (var (fault, copy) in faults.Zip(copies))
        {
            await StepsAsync(2);
            await CopyAsync(copy);
            await _logical.CreateAsync(_sessions);
            await _physical.StepAsync(_sessions);
            await StepsAsync(2);
            await _logical.ConsumeAsync(_sessions);
            await _physical.StepAsync(_sessions);
            await StepsAsync(1);
            await InjectAsync(fault);
            await CompareAsync(fault);
        }

        await _logical.DropAsync(_sessions);
    }

    private async Task SetUpAsync()
    {
        await _sessions.RunAsync(null, "CREATE TABLESPACE other LOCATION ''");
        await _sessions.RunAsync(null, "CREATE DATABASE d0");
        await UseAsync("d0");
        foreach (string extension in new[] { "amcheck", "bloom", "pageinspect", "pg_freespacemap", "pg_visibility", "pg_walinspect" })
        {
            await _sessions.RunAsync(null, $"CREATE EXTENSION {extension}");
        }

        foreach (var workload in _workloads)
        {
            await _sessions.RunAsync(workload.Seed, workload.Setup());
        }
    }

    private async Task StepsAsync(int count)
    {
        foreach (var workload in Running)
        {
            foreach (string sql in Enumerable.Range(0, count).SelectMany(_ => workload.Step()))
            {
                await _sessions.RunAsync(workload.Seed, sql);
            }
        }
    }

    /// <summary>The seeds continue in the copy.</summary>
    private async Task CopyAsync(Copy copy)
    {
        if (copy == Copy.None)
        {
            return;
        }

        string from = _database, to = $"d{++_made}";

        // A slot stays in its database. After a move, stock cannot decode the WAL that names the earlier tablespace.
        await _logical.DropAsync(_sessions);
        await UseAsync("postgres");
        string others = $"SELECT pid FROM pg_stat_activity WHERE datname = '{from}'";
        await Wait.UntilAsync($"the sessions in {from} to end", async () => await _sessions.AskAsync(others) == new Answers("", ""));
        if (copy == Copy.Tablespace)
        {
            await _sessions.RunAsync(null, $"CREATE TABLESPACE {to} LOCATION ''");
            await _sessions.RunAsync(null, $"ALTER DATABASE {from} SET TABLESPACE {to}");
            await UseAsync(from);
            return;
        }

        await _sessions.RunAsync(null, $"CREATE DATABASE {to} TEMPLATE {from} STRATEGY {(copy == Copy.WalLog ? "wal_log" : "file_copy")}");
        _source = from;
        await UseAsync(to);
    }

    /// <summary>The fault meets some seeds in a prepared transaction, and others in one that never ends.</summary>
    private async Task InjectAsync(Fault fault)
    {
        Workload[] prepared = [.. Running.Where(workload => workload.OneIn(4))];
        var free = await FreePages.ReadAsync(_sessions, fault);
        foreach (var workload in prepared)
        {
            await _sessions.RunAsync(workload.Seed, workload.Prepare());
        }

        await _physical.BeforeAsync(_sessions, fault);
        await _sessions.RunAsync(null, "BEGIN");
        Workload[] open = [.. Running.Except(prepared).Where(workload => workload.OneIn(4))];
        foreach (var workload in open)
        {
            await _sessions.RunAsync(workload.Seed, workload.Changes());
        }

        await _servers.InjectAsync(fault);
        await UseAsync(_database);
        _logical.Expect(fault);
        if (fault == Fault.Branch)
        {
            await _sessions.OnStockAsync("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
        }

        await _sessions.CompareAsync(null, "SELECT gid, database FROM pg_prepared_xacts ORDER BY 1");
        foreach (var workload in prepared)
        {
            await _sessions.RunAsync(workload.Seed, workload.FinishPrepared());
        }

        await free.CompareAsync(_sessions, _journal, unchanged: Running.Except(prepared).Except(open));
    }

    private async Task CompareAsync(Fault fault)
    {
        await _sessions.CompareAsync(null, "SELECT slot_name, plugin, database, wal_status FROM pg_replication_slots ORDER BY 1");
        await _physical.CompareAsync(_sessions, _journal, fault);

        // Not before the fault, because its checkpoint would make every sequence write WAL again.
        if (_source is not null)
        {
            await _sessions.RunAsync(null, $"DROP DATABASE {_source}");
            _source = null;
        }

        var running = Running;
        foreach (var (workload, schema) in running.Zip(await SchemaComparison.ListAsync(_sessions, _journal, running)))
        {
            await schema.CompareSequencesAsync(afterCrash: fault != Fault.WipeAfterStop);
            if (!_journal.HasFailed(workload.Seed))
            {
                await _sessions.RunAsync(workload.Seed, workload.WriteMore());
                await schema.CompareTablesAsync();
            }
        }

        await _logical.ConsumeAsync(_sessions);
    }

    private async Task UseAsync(string database)
    {
        _journal.Add(null, $"\\connect {database}");
        await _sessions.DisposeAsync();
        _sessions = await _servers.ConnectAsync(database);
        _database = database;
    }
}
