using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Tests.Window;

/// <summary>Packing the runs of a chain changes no answer, and saves what the history window counts on.</summary>
public sealed class RunListTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(64)]
    public void It_behaves_as_a_list(int plainChunks)
    {
        var (random, runs, model) = (new Random(1), new RunList(plainChunks), new List<LogRun>());
        var last = default(LogRun);
        for (int round = 0; round < 200; round++)
        {
            for (int i = random.Next(2000); i > 0; i--)
            {
                ulong to = last.To + (ulong)random.Next(1, 9000), epoch = last.Epoch + (random.Next(900) == 0 ? 1UL : 0);
                var at = new LogAddress(Any(), (int)Any(), (int)Any());
                model.Add(last = new LogRun(Any(), new ChainEnd(to, Any(), Any()), epoch, at));
                runs.Add(last);
            }

            Assert.True(model.SequenceEqual(runs));
            for (int i = 0; i < 10 && model.Count > 0; i++)
            {
                var run = model[random.Next(model.Count)];
                ulong position = run.To - (ulong)random.Next(2);
                var history = new TruncationHistory([new TruncationPoint(run.Epoch + 1, position, position)]);
                Assert.Equal(model.Count(r => r.To <= position), runs.IndexAfter(position));
                Assert.Equal(model.FindIndex(r => r.To > history.Limit(r.Epoch)), runs.FindVoid(history));
            }

            Assert.Equal((0, model.Count, -1), (runs.IndexAfter(0), runs.IndexAfter(last.To), runs.FindVoid(TruncationHistory.Empty)));
            int front = random.Next(model.Count + 1), kept = random.Next(model.Count - front + 1);
            model = model.GetRange(front, kept);
            runs.RemoveFirst(front);
            runs.RemoveFrom(kept);
            Assert.True(model.SequenceEqual(runs));
        }

        ulong Any() => random.Next(4) switch
        {
            0 => 0,
            1 => (ulong)random.Next(300),
            2 => 1UL << random.Next(64),
            _ => ~(ulong)random.NextInt64(),
        };
    }

    [Fact]
    public void The_frame_of_a_small_commit_takes_eight_bytes()
    {
        var runs = new LogRun[256];
        for (int i = 0; i < runs.Length; i++)
        {
            ulong from = (1UL << 40) + (ulong)(i * 600), to = from + 600;
            runs[i] = new LogRun(from, new ChainEnd(to, to - 40, to), 7, new LogAddress(9000, 4096 + (i * 832), 800));
        }

        long before = GC.GetAllocatedBytesForCurrentThread();
        var packed = new PackedRuns(runs);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 1, 8 * runs.Length);
        Assert.Equal(runs, packed.Unpack());
    }
}
