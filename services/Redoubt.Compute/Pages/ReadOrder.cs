using System.Runtime.InteropServices;

namespace Redoubt.Compute.Pages;

/// <summary>
/// The order in which a read asks the copies. It keeps reads in the compute's zone, where they are faster and cost no traffic charge.
/// A compute is not told its zone, so it goes by each copy's fastest answer.
/// </summary>
internal static class ReadOrder
{
    /// <summary>A copy whose fastest answer took so much longer than another's is further away (ms).</summary>
    private const double FurtherMs = 0.5;

    /// <summary>A near copy is overloaded when it takes longer than this (ms), and that many times as long as another.</summary>
    private const double SlowMs = 50, SlowTimes = 4;

    /// <summary>
    /// Copies apply their batches at different times, so the near one is often the last. It applies so many bytes at once for the first
    /// read, in less time than <see cref="Hedging"/> waits.
    /// </summary>
    private const ulong SoonApplied = 512 << 10;

    private enum Rank { Trial, Near, Other }

    /// <summary>Near copies come first; then those that have least to apply, then those that have been quickest.</summary>
    public static void Sort(List<ReadTarget> copies)
    {
        var all = CollectionsMarshal.AsSpan(copies);
        Span<(int Rank, ulong Behind, double Score)> keys = stackalloc (int, ulong, double)[all.Length];
        for (int i = 0; i < all.Length; i++)
        {
            var rank = RankOf(all[i], all);
            keys[i] = ((int)rank, all[i].Behind, all[i].Latency.Score);
            all[i] = all[i] with { IsTrial = rank == Rank.Trial };
        }

        keys.Sort(all);
    }

    private static Rank RankOf(in ReadTarget copy, ReadOnlySpan<ReadTarget> all)
    {
        if (copy.Behind > SoonApplied)
        {
            return Rank.Other;
        }

        bool isNear = !copy.Latency.HasMissed;
        foreach (var other in all)
        {
            isNear &= !(other.Holds.Overlaps(copy.Holds) && IsClearlyBetter(other.Latency, copy.Latency));
        }

        if (!isNear)
        {
            return copy.Latency.PassOver() ? Rank.Trial : Rank.Other;
        }

        copy.Latency.Prefer();
        return Rank.Near;
    }

    private static bool IsClearlyBetter(SegmentLatency one, SegmentLatency than) =>
        one.Fastest + FurtherMs < than.Fastest || than.Milliseconds > Math.Max(SlowMs, SlowTimes * one.Milliseconds);
}
