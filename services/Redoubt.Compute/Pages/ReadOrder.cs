using System.Runtime.InteropServices;

namespace Redoubt.Compute.Pages;

/// <summary>
/// Sorts the storage copies into the order in which a read asks them. It keeps reads in the compute's zone, where they are faster and cost
/// no traffic charge. Between two copies that are both inside or both outside the zone, the one with the faster best answer is nearer.
/// </summary>
internal static class ReadOrder
{
    /// <summary>A copy is further away than another if its fastest answer took this much longer.</summary>
    private const double FurtherMs = 0.5;

    /// <summary>A copy is overloaded if its latency exceeds both <c>SlowMs</c> and <c>SlowTimes</c> the latency of another copy.</summary>
    private const double SlowMs = 50, SlowTimes = 4;

    /// <summary>
    /// A copy with at most this many bytes of unapplied WAL does not count as behind. Copies apply their batches at different times, so the
    /// near one is often the last. A read makes it apply this much at once, in less time than <see cref="Hedging"/> waits.
    /// </summary>
    private const ulong SoonApplied = 512 << 10;

    private enum Rank { Trial, Near, Other, Overloaded, FarBehind }

    /// <summary>Sorts by rank, near copies first. Within a rank, by least WAL to apply, and then by latency.</summary>
    public static void Sort(List<ReadTarget> copies)
    {
        var all = CollectionsMarshal.AsSpan(copies);
        Span<(int Rank, ulong Behind, double Score)> keys = stackalloc (int, ulong, double)[all.Length];
        for (int i = 0; i < all.Length; i++)
        {
            var (isFar, isOverloaded) = Compare(all[i], all);
            var rank = RankOf(all[i], isFar, isOverloaded, mayBeTried: !HasTrialFor(all[i], all[..i]));
            bool isWell = !isOverloaded && !all[i].Latency.HasMissed && rank != Rank.FarBehind;
            keys[i] = ((int)rank, all[i].Behind, all[i].Latency.Score);
            all[i] = all[i] with { IsTrial = rank == Rank.Trial, IsFar = isFar, IsWell = isWell };
        }

        keys.Sort(all);
    }

    private static (bool IsFar, bool IsOverloaded) Compare(in ReadTarget copy, ReadOnlySpan<ReadTarget> all)
    {
        bool isFar = false, isOverloaded = false;
        foreach (var other in all)
        {
            if (other.Holds.Overlaps(copy.Holds))
            {
                isFar |= other.IsInZone != copy.IsInZone ? other.IsInZone : other.Latency.Fastest + FurtherMs < copy.Latency.Fastest;
                isOverloaded |= copy.Latency.Milliseconds > Math.Max(SlowMs, SlowTimes * other.Latency.Milliseconds);
            }
        }

        return (isFar, isOverloaded);
    }

    private static Rank RankOf(in ReadTarget copy, bool isFar, bool isOverloaded, bool mayBeTried)
    {
        if (copy.Behind > SoonApplied)
        {
            return Rank.FarBehind;
        }

        if (isFar || isOverloaded || copy.Latency.HasMissed)
        {
            if (copy.Latency.PassOver() && mayBeTried)
            {
                return Rank.Trial;
            }

            return isOverloaded ? Rank.Overloaded : Rank.Other;
        }

        copy.Latency.Prefer();
        return Rank.Near;
    }

    /// <summary>A read makes one trial. After two silent copies, such as those of a zone, it would wait a second for a third.</summary>
    private static bool HasTrialFor(in ReadTarget copy, ReadOnlySpan<ReadTarget> ranked)
    {
        foreach (var other in ranked)
        {
            if (other.IsTrial && other.Holds.Covers(copy.Holds))
            {
                return true;
            }
        }

        return false;
    }
}
