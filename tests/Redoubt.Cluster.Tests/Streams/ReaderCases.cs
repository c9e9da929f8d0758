using System.Text.RegularExpressions;
using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;
using Redoubt.Cluster.Tests.Gateway;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Local;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>A reader decodes what the primary does from the same slot, and its snapshot ends where that goes on.</summary>
public abstract partial class ReaderCases(ReaderCluster shared)
{
    private protected TestCluster Cluster => shared.Cluster;

    private protected ReaderProcess Reader => shared.Reader;

    [Fact]
    public async Task A_new_slot_is_decoded_across_rewrites_of_catalogs_without_troubling_the_primary()
    {
        await using var slot = await ReaderSlot.CreateAsync(Cluster, "rewrites");
        await slot.ChangeAsync();
        await Cluster.ExecuteAsync("VACUUM FULL pg_class");
        int logged = await SnapshotsLoggedAsync();
        using var decoder = await Reader.OrderAsync(ReaderVerbs.Decode, slot.Name);
        Assert.Equal(logged, await SnapshotsLoggedAsync());
        await slot.AssertDecodesAsync(decoder, await slot.ExpectAsync());

        await slot.ChangeAsync();
        await Cluster.ExecuteAsync("VACUUM FULL pg_class, pg_attribute");
        await slot.ChangeAsync();
        await slot.AssertDecodesAsync(decoder, await slot.ExpectAsync());
        Assert.Equal("0 0 off", await decoder.QueryAsync<string>(
            "SELECT concat_ws(' ', current_setting('statement_timeout'), current_setting('wal_sender_timeout'), "
            + "current_setting('hot_standby_feedback'))"));
    }

    [Fact]
    public async Task A_slot_that_is_far_behind_is_decoded_whatever_transactions_are_open()
    {
        await using var slot = await ReaderSlot.CreateAsync(Cluster, "behind");
        await slot.ChangeAsync();
        await Cluster.ExecuteAsync("VACUUM FULL pg_class");
        await using var open = await Cluster.ConnectAsync();
        await open.ScalarAsync($"BEGIN; {slot.Insert(10)}");
        await Cluster.ExecuteAsync($"BEGIN; {slot.Insert(20)}; PREPARE TRANSACTION 'behind'");
        await Cluster.WriteLogAsync(5);
        await Cluster.ExecuteAsync("SELECT pg_switch_wal()");
        await Cluster.ExecuteAsync(slot.Insert(2000));

        // It replays from the end, and its own WAL has a checkpoint where the volume's has rows.
        const string Checkpoints = "SELECT checkpoint_lsn::text FROM pg_control_checkpoint()";
        int logged = await SnapshotsLoggedAsync();
        string checkpoint = await Cluster.QueryAsync<string>(Checkpoints);
        await slot.AssertDecodesAsync(Reader, await slot.ExpectWithoutAsync(30));
        await TestCluster.UntilAsync(async () => await SnapshotsLoggedAsync() > logged, "the primary to log its running transactions");
        Assert.Equal(checkpoint, await Cluster.QueryAsync<string>(Checkpoints));

        // No replica could start now.
        await open.ScalarAsync(string.Concat(Enumerable.Range(0, 70).Select(_ => $"SAVEPOINT s; {slot.Insert(1)};")));
        using var decoder = await Reader.OrderAsync(ReaderVerbs.Decode, slot.Name);
        await slot.AssertDecodesAsync(decoder, await slot.ExpectWithoutAsync(100));
        await open.ScalarAsync("COMMIT");
        await Cluster.ExecuteAsync("COMMIT PREPARED 'behind'");
        await slot.AssertDecodesAsync(decoder, await slot.ExpectAsync());
    }

    [Fact]
    public async Task A_slot_that_was_advanced_is_decoded_while_the_primary_is_dead_or_sleeps()
    {
        await using var slot = await ReaderSlot.CreateAsync(Cluster, "alone");
        await Cluster.ExecuteAsync(slot.Insert(5));
        await Cluster.ExecuteAsync("SELECT pg_log_standby_snapshot()");
        await Cluster.ExecuteAsync($"SELECT pg_replication_slot_advance('alone', '{await slot.FlushAsync()}')");
        await Cluster.ExecuteAsync("CHECKPOINT");
        await slot.ChangeAsync();
        var expected = await slot.ExpectWithoutAsync(5);
        using (var decoder = await Reader.OrderAsync(ReaderVerbs.Decode, slot.Name))
        {
            // Storage learns that the last commit is durable a moment after the client.
            await decoder.ReplayedAsync(expected.Lsn);
            await Cluster.DrillAsync("stop", "compute");
            await slot.AssertDecodesAsync(Reader, expected);
            await decoder.EndedAsync();
        }

        using (var decoder = await Reader.OrderAsync(ReaderVerbs.Decode, slot.Name))
        {
            await Cluster.DrillAsync("start", "compute");
            await Cluster.ExecuteAsync("SELECT pg_switch_wal()");
            await slot.ChangeAsync();
            await slot.AssertDecodesAsync(decoder, expected = await slot.ExpectWithoutAsync(5));
        }

        var asleep = await Cluster.SleepAsync();
        using (var decoder = await Reader.OrderAsync(ReaderVerbs.Decode, slot.Name))
        {
            await slot.AssertDecodesAsync(decoder, expected);
            Assert.True((await Reader.AskAsync(ReaderVerbs.Inspect, slot.Name)).SlotHeldBytes > 0);
            var still = await Cluster.WaitForAsync("the phase Sleeping", s => s.Phase == ClusterPhases.Sleeping);
            Assert.Equal(asleep.Epoch, still.Epoch);

            await Cluster.Supervisor.Host.WakeAsync();
            await slot.ChangeAsync();
            await slot.AssertDecodesAsync(decoder, await slot.ExpectWithoutAsync(5));
        }
    }

    [Fact]
    public async Task The_snapshot_and_the_changes_from_its_pin_on_are_all_rows_once()
    {
        await using var slot = await ReaderSlot.CreateAsync(Cluster, "exact");
        await Cluster.ExecuteAsync("CREATE SEQUENCE exact_i");
        await Cluster.ExecuteAsync("BEGIN; INSERT INTO exact VALUES (-1); PREPARE TRANSACTION 'exact'");
        using var enough = new CancellationTokenSource();
        var writers = Task.WhenAll(Enumerable.Range(0, 2).Select(_ => WriteAsync(enough.Token)));
        await TestCluster.UntilAsync(async () => await Cluster.QueryAsync<long>("SELECT count(*) FROM exact") > 20, "rows");
        string lowest = await slot.FlushAsync(), pin = (await Reader.AskAsync(ReaderVerbs.Pin, slot.Name, lowest)).Lsn!;
        Assert.True(NpgsqlLogSequenceNumber.Parse(pin) >= NpgsqlLogSequenceNumber.Parse(lowest));
        await enough.CancelAsync();
        await writers;
        await Cluster.ExecuteAsync("COMMIT PREPARED 'exact'");
        await Cluster.ExecuteAsync("INSERT INTO exact VALUES (0)");

        const string Rows = "SELECT array_agg(i ORDER BY i) FROM exact";
        List<int> rows;
        using (var snapshot = await Reader.OrderAsync(ReaderVerbs.Snapshot, slot.Name, pin))
        {
            rows = [.. await snapshot.QueryAsync<int[]>(Rows)];
        }

        using var decoder = await Reader.OrderAsync(ReaderVerbs.Decode, slot.Name);
        await foreach (int row in InsertedAsync(decoder, slot.Name, NpgsqlLogSequenceNumber.Parse(pin)))
        {
            rows.Add(row);
            if (row == 0)
            {
                break;
            }
        }

        Assert.Equal(await Cluster.QueryAsync<int[]>(Rows), rows.Order());

        // A pin that its stream forgets goes with the slot.
        decoder.Dispose();
        await slot.DisposeAsync();
        await TestCluster.UntilAsync(
            async () => (await Reader.AskAsync(ReaderVerbs.Snapshot, slot.Name, "0/1")).Error == "the pin at 0/1 does not exist",
            "the pin to go");
    }

    [Fact]
    public async Task A_pin_is_no_snapshot_and_only_its_stream_replaces_or_removes_it()
    {
        using var snapshots = Cluster.Snapshots();
        string first = (await Reader.AskAsync(ReaderVerbs.Pin, "pinned")).Lsn!;
        Assert.Empty(await snapshots.ListAsync(default));
        foreach (string name in (string[])["stream:pinned", "pinned"])
        {
            await Assert.ThrowsAsync<CliException>(() => snapshots.DeleteAsync(name, default));
            await Assert.ThrowsAsync<CliException>(() => snapshots.CreateAsync("copy", name, "", default));
        }

        await Assert.ThrowsAsync<CliException>(() => snapshots.CreateAsync("stream:other", "", "", default));
        Assert.True((await Reader.AskAsync(ReaderVerbs.Snapshot, "other", first)).IsGone);

        await Cluster.ExecuteAsync("CREATE TABLE pinned ()");
        string second = (await Reader.AskAsync(ReaderVerbs.Pin, "pinned", first)).Lsn!;
        var replaced = await Reader.AskAsync(ReaderVerbs.Snapshot, "pinned", first);
        Assert.Equal((true, $"the pin at {first} was replaced by one at {second}"), (replaced.IsGone, replaced.Error));
        for (int i = 0; i < 2; i++)
        {
            Assert.Null((await Reader.AskAsync(ReaderVerbs.Unpin, "pinned")).Error);
        }

        Assert.True((await Reader.AskAsync(ReaderVerbs.Snapshot, "pinned", second)).IsGone);
    }

    [Fact]
    public async Task A_copy_whose_catalog_rows_are_removed_is_invalidated_and_a_dropped_slot_is_gone()
    {
        await using var slot = await ReaderSlot.CreateAsync(Cluster, "conflict");
        await Cluster.ExecuteAsync("COMMENT ON TABLE conflict IS 'a row on a page that the reader does not hold'");
        using var decoder = await Reader.OrderAsync(ReaderVerbs.Decode, slot.Name);
        var held = await Reader.AskAsync(ReaderVerbs.Inspect, slot.Name);
        Assert.Equal(Cluster.Volume.ToString("D"), held.Volume);
        Assert.InRange(held.SlotHeldBytes!.Value, 1, held.SlotLimitBytes!.Value);

        await slot.DisposeAsync();
        await Cluster.ExecuteAsync("COMMENT ON TABLE conflict IS NULL");
        await Cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);
        await Cluster.ExecuteAsync("VACUUM pg_description");
        await decoder.ReplayedAsync(await slot.FlushAsync());
        Assert.Equal("rows_removed", await decoder.QueryAsync<string>("SELECT invalidation_reason FROM pg_replication_slots"));

        var gone = await Reader.AskAsync(ReaderVerbs.Decode, slot.Name);
        Assert.Equal((true, "replication slot conflict does not exist"), (gone.IsGone, gone.Error));
        Assert.Equal((null, null), await Reader.AskAsync(ReaderVerbs.Inspect, slot.Name) is var a ? (a.Error, a.SlotHeldBytes) : default);
    }

    [Fact]
    public async Task A_bad_order_gets_a_sentence_and_an_idle_reader_is_ready()
    {
        (string Line, string Error)[] orders =
        [
            ("decode", "an order is a JSON object with a verb and a slot"),
            ("null", "an order is a JSON object with a verb and a slot"),
            ("""{"verb":"decode","slot":null}""", "an order is a JSON object with a verb and a slot"),
            ("""{"verb":"dance","slot":"s"}""", "'dance' is no order that this reader knows"),
            ("""{"verb":"decode","slot":"../s"}""", "'../s' is not the name of a replication slot"),
            ("""{"verb":"snapshot","slot":"s"}""", "the order to snapshot needs an LSN such as 0/1A2B3C4"),
            ("""{"verb":"pin","slot":"s","lsn":"now"}""", "the order to pin needs an LSN such as 0/1A2B3C4"),
            (new string('x', 5000), "an order is one line of at most 4096 bytes"),
        ];
        foreach (var (line, error) in orders)
        {
            using var reply = await Reader.SendAsync(line);
            Assert.Equal((error, false), (reply.Answer.Error, reply.Answer.IsGone));
        }

        string data = Path.Combine(Reader.DataDir, "pgdata");
        await TestCluster.UntilAsync(() => Task.FromResult(!Directory.Exists(data)), "its disk to be freed");
        Assert.Equal("ready\n", await Reader.GetAsync("/readyz"));
        await TestCluster.UntilAsync(
            async () => (await Reader.GetAsync("/status")).Contains("\"state\":\"ready\",\"message\":\"\"", StringComparison.Ordinal),
            "the state ready");
    }

    [Theory]
    [InlineData("REDOUBT_READER_SOCKET", "reader.sock", "it must be an absolute path")]
    [InlineData("REDOUBT_ROLE", "primary", "is set for a primary")]
    [InlineData("REDOUBT_AS_OF", "0/1000000", "has no other role")]
    public async Task It_does_not_start_with_a_setting_that_it_would_ignore(string variable, string value, string words)
    {
        var (status, error) = await Reader.RunAnotherAsync(variable, value);
        Assert.Equal(2, status);
        Assert.Contains(words, error, StringComparison.Ordinal);
    }

    /// <summary>The inserted keys of the transactions whose commit begins at or after an LSN, by the streaming protocol.</summary>
    private static async IAsyncEnumerable<int> InsertedAsync(ReaderReply decoder, string slot, NpgsqlLogSequenceNumber from)
    {
        await using var connection = new LogicalReplicationConnection(decoder.ConnectionString);
        await connection.Open();
        var patience = Wait.Token();
        var options = new PgOutputReplicationOptions(slot, PgOutputProtocolVersion.V1);
        bool counts = false;
        await foreach (var message in connection.StartReplication(new PgOutputReplicationSlot(slot), options, patience))
        {
            counts = message is BeginMessage begin ? begin.TransactionFinalLsn >= from : counts;
            if (message is InsertMessage insert && counts)
            {
                await using var values = insert.NewRow.GetAsyncEnumerator(patience);
                await values.MoveNextAsync();
                yield return int.Parse(await values.Current.Get<string>(patience), System.Globalization.CultureInfo.InvariantCulture);
            }
        }
    }

    /// <summary>How often replicas have had the primary log its running transactions, once its log file has all lines so far.</summary>
    private async Task<int> SnapshotsLoggedAsync()
    {
        string mark = Guid.NewGuid().ToString();
        await Cluster.ExecuteAsync($"DO $$ BEGIN RAISE LOG '{mark}'; END $$");
        await TestCluster.UntilAsync(
            () => Task.FromResult(Cluster.LogOf("compute").Contains(mark, StringComparison.Ordinal)), "the primary's log");
        return SnapshotLine().Count(Cluster.LogOf("compute"));
    }

    private async Task WriteAsync(CancellationToken enough)
    {
        await using var session = await Cluster.ConnectAsync();
        while (!enough.IsCancellationRequested)
        {
            await session.ScalarAsync("INSERT INTO exact SELECT nextval('exact_i') FROM generate_series(1, 3)");
        }
    }

    [GeneratedRegex("snapshot for a replica begins")]
    private static partial Regex SnapshotLine();
}
