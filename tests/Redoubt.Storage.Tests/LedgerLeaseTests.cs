using Grpc.Core;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Tests;

/// <summary>What renews a writer's lease beside its log stream: it waits for no disk, and helps no writer that is fenced.</summary>
public sealed class LedgerLeaseTests
{
    [Fact]
    public void Only_a_copy_in_service_confirms_an_epoch_and_only_the_newest_after_its_truncation()
    {
        using var test = new TestLedger();
        test.OpenWriter(1);
        var (ledger, vote) = (test.Ledger, test.Ledger.Members.Vote!);
        Assert.Equal((vote, null), (ledger.Epochs.ConfirmEpoch(1), ledger.Epochs.ConfirmEpoch(2)));
        ledger.Epochs.Grant(2, "test");
        Assert.Equal((null, null), (ledger.Epochs.ConfirmEpoch(1), ledger.Epochs.ConfirmEpoch(2)));
        ledger.Epochs.Truncate(new TruncationPoint(2, 0, 0), []);
        Assert.Equal((null, vote), (ledger.Epochs.ConfirmEpoch(1), ledger.Epochs.ConfirmEpoch(2)));
        ledger.Members.Quarantine("its disk returns corrupt data");
        Assert.Null(ledger.Epochs.ConfirmEpoch(2));
    }

    [Fact]
    public async Task A_confirmation_ends_the_silence_that_the_operator_takes_for_an_expired_lease()
    {
        var (time, hour) = (new SkippedTime(), TimeSpan.FromHours(1));
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { Time = time });
        await using var writer = new TestWriter(volume, 2);
        await writer.GrantAsync(0);
        var silence = volume.Server(0).Host.Segments[0].Silence;
        time.Skip(hour);
        Assert.Equal((false, true), (await IsConfirmedAsync(1), silence.Duration >= hour));
        Assert.Equal((true, false), (await IsConfirmedAsync(2), silence.Duration >= hour));

        async Task<bool> IsConfirmedAsync(ulong epoch) =>
            (await volume.Client(0).ConfirmEpochAsync(new ConfirmEpochRequest { Segment = volume.Id(), Epoch = epoch })).Vote is not null;
    }

    [Fact]
    public async Task An_epoch_is_confirmed_while_a_new_configuration_waits_for_the_disk()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        test.OpenWriter(1);
        var joint = test.Configuration.Joint(1, "new");
        var stall = new Stall();
        disk.Syncing = stall.Hold;
        var meanwhile = await stall.AskAsync(() => test.Ledger.Members.Configure(joint), () => test.Ledger.Epochs.ConfirmEpoch(1));
        Assert.Equal(test.Configuration.Generation, meanwhile?.Generation);
        Assert.Equal(joint.Generation, test.Ledger.Epochs.ConfirmEpoch(1)?.Generation);
    }

    [Fact]
    public async Task A_greeting_is_answered_while_the_index_of_a_log_file_waits_for_the_disk()
    {
        var disk = new FaultyDisk();
        using var test = new TestLedger(disk: disk);
        var writer = test.OpenWriter(1);
        var stall = new Stall();
        disk.Writing = stall.Hold;
        var state = await stall.AskAsync(FillFile, test.Ledger.State);
        Assert.Equal((1UL, (ulong)StorageOptions.MinLogFileBytes), (state.Epoch, state.LogBytes));
        Assert.Equal(2L * StorageOptions.MinLogFileBytes, test.Ledger.Log.Bytes);

        void FillFile()
        {
            for (ulong from = 0, end = SegmentCore.FirstRecordLsn + 100; test.Ledger.Log.Finished().Count == 0; from = end, end += 100)
            {
                test.Append(writer, test.LongFrame(1, from, end));
            }
        }
    }

    [Fact]
    public async Task A_volume_with_a_successor_grants_no_epoch_until_the_record_is_deleted()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, 2);
        string later = Guid.NewGuid().ToString();
        await volume.Client(0).SupersedeAsync(new SupersedeRequest { Volume = volume.Id().Volume, Successor = later });
        Assert.Contains(later, (await Assert.ThrowsAsync<RpcException>(() => writer.GrantAsync(0))).Status.Detail);
        File.Delete(Path.Combine(volume.Server(0).Host.Folder, "successor-1"));
        await writer.GrantAsync(0);
    }

    [Fact]
    public async Task A_stored_successor_of_format_1_is_obeyed()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, 2);
        string stored = Path.Combine(RepositoryLayout.Root, "tests", "releases", "successor-format-1", "successor-1");
        File.Copy(stored, Path.Combine(volume.Server(0).Host.Folder, "successor-1"));
        var refusal = await Assert.ThrowsAsync<RpcException>(() => writer.GrantAsync(0));
        Assert.Contains("6f1c2f0e-5a54-4d0b-9d56-0c1f6f3b7a21", refusal.Status.Detail, StringComparison.Ordinal);
    }

    private sealed class Stall
    {
        private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously), _over = new();

        public void Hold(string _)
        {
            _begun.TrySetResult();
            _over.Task.Wait();
        }

        /// <summary>Asks while the work is held, and lets the work finish.</summary>
        public async Task<T> AskAsync<T>(Action work, Func<T> ask)
        {
            var working = Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            try
            {
                await Wait.ForAsync("the stall", _begun.Task);
                return await Wait.ForAsync("an answer during the stall", Task.Run(ask));
            }
            finally
            {
                _over.SetResult();
                await Wait.ForAsync("the stalled work", working);
            }
        }
    }
}
