using System.Runtime.InteropServices;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>An immutable sorted list of relation forks with their sizes, in the packed form that storage sends.</summary>
internal sealed class ForkSizes
{
    private readonly ReadOnlyMemory<byte> _bytes;

    /// <exception cref="InvalidDataException">The list is cut off, or is out of order so that a search could miss a fork.</exception>
    public ForkSizes(ReadOnlyMemory<byte> packed)
    {
        _bytes = packed;
        var all = All;
        bool isValid = packed.Length % PackedFork.Length == 0;
        for (int i = 1; i < all.Length && isValid; i++)
        {
            isValid = PackedFork.Compare(all[i - 1], all[i]) < 0;
        }

        if (!isValid)
        {
            throw new InvalidDataException("a list of relation sizes is cut off or out of order");
        }
    }

    public static ForkSizes Empty { get; } = new(default);

    public ReadOnlySpan<byte> Bytes => _bytes.Span;

    public ReadOnlySpan<PackedFork> All => MemoryMarshal.Cast<byte, PackedFork>(_bytes.Span);

    public int Count => _bytes.Length / PackedFork.Length;

    /// <param name="forks">The forks in any order, without duplicates.</param>
    public static ForkSizes Of(IEnumerable<PackedFork> forks)
    {
        PackedFork[] sorted = [.. forks];
        Array.Sort(sorted, (a, b) => PackedFork.Compare(a, b));
        return new ForkSizes(MemoryMarshal.AsBytes(sorted.AsSpan()).ToArray());
    }

    /// <summary>Finds a fork's index by binary search. Returns -1 if there is no such fork.</summary>
    public int IndexOf(in RelFileLocator rel, Fork fork)
    {
        var all = All;
        var wanted = new PackedFork(rel, fork, 0);
        for (int low = 0, high = all.Length; low < high;)
        {
            int middle = (low + high) / 2, order = PackedFork.Compare(all[middle], wanted);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle);
        }

        return -1;
    }

    /// <summary>A fork's size in blocks; 0 if the fork is empty or not in the list.</summary>
    public uint BlocksOf(in RelFileLocator rel, Fork fork) => IndexOf(rel, fork) is >= 0 and int index ? All[index].Blocks : 0;

    public bool IsUnlogged(in RelFileLocator rel) => IndexOf(rel, Fork.Init) >= 0;

    public PackedFork[] InitForks() => Where(fork => fork.Fork == Fork.Init).All.ToArray();

    public ForkSizes Where(Func<PackedFork, bool> stays)
    {
        var kept = new MemoryStream();
        int all = Count, from = 0;
        var forks = All;
        for (int i = 0; i < all; i++)
        {
            if (!stays(forks[i]))
            {
                Keep(i);
                from = i + 1;
            }
        }

        if (from == 0)
        {
            return this;
        }

        Keep(all);
        return new ForkSizes(kept.GetBuffer().AsMemory(0, (int)kept.Length));

        void Keep(int end)
        {
            if (end > from)
            {
                kept.Write(Bytes[(from * PackedFork.Length)..(end * PackedFork.Length)]);
            }
        }
    }

    /// <summary>Merges two sorted lists. A fork that is in both gets the larger size.</summary>
    public ForkSizes Union(ForkSizes other)
    {
        if (Count == 0 || other.Count == 0)
        {
            return Count == 0 ? other : this;
        }

        byte[] bytes = GC.AllocateUninitializedArray<byte>(_bytes.Length + other._bytes.Length);
        var merged = MemoryMarshal.Cast<byte, PackedFork>(bytes.AsSpan());
        ReadOnlySpan<PackedFork> a = All, b = other.All;
        int i = 0, k = 0, count = 0;
        while (i < a.Length && k < b.Length)
        {
            int order = PackedFork.Compare(a[i], b[k]);
            merged[count++] = order < 0 || (order == 0 && a[i].Blocks > b[k].Blocks) ? a[i] : b[k];
            i += order <= 0 ? 1 : 0;
            k += order >= 0 ? 1 : 0;
        }

        var rest = i < a.Length ? a[i..] : b[k..];
        rest.CopyTo(merged[count..]);
        return new ForkSizes(bytes.AsMemory(0, (count + rest.Length) * PackedFork.Length));
    }
}
