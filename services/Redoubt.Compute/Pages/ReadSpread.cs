using System.Numerics;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages;

/// <summary>
/// Divides a group's pages among its copies while their disks are the bound, so that each copy caches another part. A range of pages has
/// one preferred holder, by rendezvous hashing: all computes agree on it, and a copy's absence moves only that copy's ranges.
/// </summary>
/// <remarks>
/// Dividing the pages ends the disk waits that caused it, so an on/off switch would flap. Instead a share of the ranges is divided. That
/// share grows quickly while a near copy waits for its disk, and shrinks slowly otherwise. Thread-safe: a race loses at most a step.
/// </remarks>
internal sealed class ReadSpread
{
    /// <summary>No copy is preferred, and <see cref="ReadOrder"/> decides.</summary>
    public const int AnyCopy = -1;

    /// <summary>2 MiB: the kernel's read-ahead and a block of a table file seldom reach into another copy's range.</summary>
    public const uint RangeBlocks = 256;

    /// <summary>The share that stands for all ranges. Each request subtracts 1 from a share, or adds <see cref="Growth"/>.</summary>
    public const int Whole = 1 << 16;

    private const int Growth = 256;

    /// <summary>Near copies divide their pages above this mean disk wait. The only cost is that fewer reads share a request.</summary>
    private const double ReadingMs = 0.1;

    /// <summary>A read leaves the zone only to gain more than this (ms). Against noise, the far copy's disk wait counts twice.</summary>
    private const double WorthLeavingMs = 1;

    /// <summary>For each shard, a bit for each healthy copy that holds it.</summary>
    private readonly uint[] _near = new uint[Partitions.Shards.Count], _all = new uint[Partitions.Shards.Count];
    private volatile int _amongNear;
    private volatile int _amongAll;

    /// <summary>False while no page has a preferred holder.</summary>
    public bool IsActive => _amongNear > 0 || _amongAll > 0;

    /// <summary>Adjusts the divided shares by one step. Call it for each request.</summary>
    /// <param name="copies">The copies, as <see cref="ReadOrder.Sort"/> has left them.</param>
    public void Observe(ReadOnlySpan<ReadTarget> copies)
    {
        bool isReading = false, isFarFaster = false;
        foreach (var copy in copies)
        {
            if (!copy.IsFar && copy.Latency.DiskMs > ReadingMs)
            {
                isReading = true;
                isFarFaster |= HasFasterFarCopy(copy, copies);
            }
        }

        if (isReading || IsActive)
        {
            NoteHolders(copies);
            _amongNear = Step(_amongNear, isReading);
            _amongAll = Step(_amongAll, isFarFaster);
        }
    }

    /// <summary>The number of the copy that is asked first for a page, or <see cref="AnyCopy"/>.</summary>
    public int HolderOf(in PageKey key)
    {
        if (!IsActive || key.IsSlru)
        {
            return AnyCopy;
        }

        // Without the database, so that a branch or a copied database has the same holders.
        ulong range = SplitMix.Step(((ulong)key.Rel.RelNumber << 32) | ((ulong)(key.Block / RangeBlocks) << 4) | (byte)key.Fork);
        int ticket = (int)(range % Whole), shard = Partitions.Shards[0].Holds(key) ? 0 : 1;
        if (ticket < _amongAll)
        {
            return Heaviest(range, _all[shard]);
        }

        uint near = _near[shard];
        return ticket < _amongNear && BitOperations.PopCount(near) > 1 ? Heaviest(range, near) : AnyCopy;
    }

    /// <summary>Moves a holder to the front, but not before a trial.</summary>
    public static void Prefer(List<ReadTarget> copies, int holder)
    {
        for (int i = copies.Count - 1; i > 0; i--)
        {
            if (copies[i].Copy == holder && !copies[i - 1].IsTrial)
            {
                (copies[i - 1], copies[i]) = (copies[i], copies[i - 1]);
            }
        }
    }

    private static int Step(int share, bool grows) => Math.Clamp(share + (grows ? Growth : -1), 0, Whole);

    private static bool HasFasterFarCopy(in ReadTarget near, ReadOnlySpan<ReadTarget> copies)
    {
        foreach (var far in copies)
        {
            double distance = Math.Max(0, far.Latency.Fastest - near.Latency.Fastest);
            if (far is { IsFar: true, IsWell: true } && far.Holds.Overlaps(near.Holds)
                && near.Latency.DiskMs > WorthLeavingMs + distance + (2 * far.Latency.DiskMs))
            {
                return true;
            }
        }

        return false;
    }

    private static int Heaviest(ulong range, uint copies)
    {
        int heaviest = AnyCopy;
        for (ulong most = 0; copies != 0; copies &= copies - 1)
        {
            int copy = BitOperations.TrailingZeroCount(copies);
            ulong weight = SplitMix.Step(range + (ulong)copy);
            if (weight >= most)
            {
                most = weight;
                heaviest = copy;
            }
        }

        return heaviest;
    }

    private void NoteHolders(ReadOnlySpan<ReadTarget> copies)
    {
        for (int shard = 0; shard < _all.Length; shard++)
        {
            uint near = 0, all = 0;
            foreach (var copy in copies)
            {
                uint bit = copy.IsWell && copy.Holds.Covers(Partitions.Shards[shard]) ? 1u << copy.Copy : 0;
                all |= bit;
                near |= copy.IsFar ? 0 : bit;
            }

            _near[shard] = near;
            _all[shard] = all;
        }
    }
}
