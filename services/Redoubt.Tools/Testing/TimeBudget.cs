using System.Security.Cryptography;
using System.Text;

namespace Redoubt.Tools.Testing;

/// <summary>Runs rounds of test classes until a deadline. It knows no costs, so it stops the round that is still running then.</summary>
internal sealed class TimeBudget(DateTimeOffset end, Change change)
{
    /// <summary>This class takes most of an hour, so no budget starts it.</summary>
    public const string TooLong = "Redoubt.EndToEnd.Images.ReleasedImageTests";

    /// <summary>Enough classes to pay for the start of a suite, and few enough that a stopped round wastes only minutes.</summary>
    private const int ClassesPerBatch = 8;

    /// <summary>A shorter round would spend its time on starting suites and fixtures.</summary>
    private static readonly TimeSpan ShortestRound = TimeSpan.FromMinutes(2);

    private TimeSpan Left => end - SuiteProcess.StopTimeout - TimeSpan.FromSeconds(5) - DateTimeOffset.UtcNow;

    /// <summary>Orders the tests: changed classes first, then batches of the others in an order that the commit picks.</summary>
    public static IEnumerable<TestMethod[]> Rounds(IEnumerable<TestMethod> tests, Change change)
    {
        var byChange = tests.Where(test => test.Class != TooLong).ToLookup(change.Includes);
        return Shuffled(byChange[true]).Concat(Shuffled(byChange[false]));

        IEnumerable<TestMethod[]> Shuffled(IEnumerable<TestMethod> some) => some.GroupBy(test => test.Suite)
            .SelectMany(suite => suite.GroupBy(test => test.Class).OrderBy(c => c.Key, StringComparer.Ordinal).Chunk(ClassesPerBatch))
            .OrderBy(batch => BitConverter.ToUInt64(SHA256.HashData(Encoding.UTF8.GetBytes(change.Head + batch[0].Key))))
            .Chunk(TestRun.SuitesAtOnce)
            .Select(batches => batches.SelectMany(batch => batch).SelectMany(methods => methods).ToArray());
    }

    /// <summary>Runs as many of the tests as the time allows.</summary>
    public async Task RunAsync(TestRun run, IReadOnlyList<TestMethod> tests, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(Left > TimeSpan.Zero ? Left : TimeSpan.Zero);
        foreach (var round in Rounds(tests, change).TakeWhile(_ => Left > ShortestRound))
        {
            Console.WriteLine($"{Left.TotalMinutes:0} min left: running {round.DistinctBy(test => test.Class).Count()} more classes");

            // Intersect restores the order in which the suites have to start.
            await run.RunAsync([.. tests.Intersect(round)], deadline.Token, cancellation);
        }
    }
}
