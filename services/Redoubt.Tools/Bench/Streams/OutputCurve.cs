using System.Diagnostics;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>A consumer's cumulative output over time.</summary>
/// <param name="Points">For each time that the output grew: the seconds since the start, and the total amount by then.</param>
internal sealed record OutputCurve(IReadOnlyList<(double Seconds, long Amount)> Points)
{
    /// <summary>The first share of the output, which counts as start-up and is left out of <see cref="Rate"/>.</summary>
    private const double StartUp = 0.1;

    /// <summary>False if the output came in one piece, or nearly so; then <see cref="Rate"/> includes the start-up.</summary>
    public bool ExcludesStartUp => First.Amount > 0;

    private (double Seconds, long Amount) First => Points.SkipLast(1).FirstOrDefault(p => p.Amount >= StartUp * Points[^1].Amount);

    /// <summary>Reads an amount that begins at 0 every few milliseconds, until the work is done.</summary>
    public static async Task<OutputCurve> RecordAsync(Func<long> amount, Func<Task> work, CancellationToken cancellation)
    {
        List<(double, long)> points = [];
        var clock = Stopwatch.StartNew();
        var working = work();
        long last = 0;
        while (true)
        {
            // The completion is checked before the amount is read, so that the last point has all of the output.
            bool isDone = working.IsCompleted;
            long now = amount();
            if (now > last)
            {
                points.Add((clock.Elapsed.TotalSeconds, now));
                last = now;
            }

            if (isDone)
            {
                await working;
                return new OutputCurve(points);
            }

            await Task.Delay(5, cancellation);
        }
    }

    /// <summary>Rows a second after the start-up, if the whole output is this many rows of like size.</summary>
    public double Rate(long rows) => rows * (1 - ((double)First.Amount / Points[^1].Amount)) / (Points[^1].Seconds - First.Seconds);
}
