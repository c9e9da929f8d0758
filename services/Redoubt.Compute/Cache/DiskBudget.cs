using System.Globalization;
using Redoubt.Control.Environments;
using Redoubt.Processes;

namespace Redoubt.Compute.Cache;

/// <summary>How much of the disk the compute's folder may take: what it was given, and never more than there is.</summary>
/// <remarks>A 16th is kept free for what must never fail: PostgreSQL's log between two looks, its small files, and pages that are written again.</remarks>
internal sealed class DiskBudget
{
    private const int LeastMb = 128;
    private const int ReserveShare = 16;
    private const long MostReserve = 1L << 30;

    private readonly string _folder;
    private readonly string? _sizeFile;
    private readonly int _keepFreePercent;
    private long _given;
    private long _there;
    private long _mapped = long.MaxValue;

    /// <param name="folder">On the disk.</param>
    /// <param name="sizeFile">As <see cref="ReadGiven"/> takes it.</param>
    /// <param name="keepFreePercent">Share of the file system to leave free, so that a kubelet evicts nobody.</param>
    /// <exception cref="ConfigurationException">That says no size.</exception>
    public DiskBudget(string folder, string? sizeFile, int keepFreePercent)
    {
        (_folder, _sizeFile, _keepFreePercent, _given) = (folder, sizeFile, keepFreePercent, ReadGiven(sizeFile));
        _there = Usable(0);
    }

    /// <summary>Bytes that the folder may take at most when it was given no size.</summary>
    public long MostByDefault { get; init; } = long.MaxValue;

    /// <summary>Bytes that the folder may take, with the reserve.</summary>
    public long Size => Math.Min(Volatile.Read(ref _given) is < long.MaxValue and var given ? given : MostByDefault, Math.Min(_there, _mapped));

    /// <summary>With less room than this, pages go.</summary>
    public long Low => Reserve / 2;

    /// <summary>Until there is so much.</summary>
    public long High => Reserve;

    private long Reserve => Math.Min(Size / ReserveShare, MostReserve);

    /// <summary>Reads how much a file gives.</summary>
    /// <param name="sizeFile">Has a number of MiB in it. All that is free is 0, and what there is without a file: a Kubernetes volume may bring it later.</param>
    /// <returns>Bytes.</returns>
    /// <exception cref="ConfigurationException">It says no size, or too little.</exception>
    private static long ReadGiven(string? sizeFile)
    {
        string text = File.Exists(sizeFile) ? File.ReadAllText(sizeFile).Trim() : "0";
        return !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int mb) || mb is > 0 and < LeastMb
            ? throw new ConfigurationException($"{sizeFile} says '{text}': write at least {LeastMb} (MiB; less is too small for PostgreSQL), or 0 for all that is free.")
            : mb == 0 ? long.MaxValue : (long)mb << 20;
    }

    /// <summary>Takes what the file gives by now; the next look at the disk follows it.</summary>
    /// <exception cref="ConfigurationException">It says no size: nothing changes.</exception>
    public void Reread() => Volatile.Write(ref _given, ReadGiven(_sizeFile));

    /// <summary>Limits the size to what the page map can describe: a chunk takes an entry, however few of its pages are cached.</summary>
    /// <param name="allocated">Bytes on the disk.</param>
    /// <param name="share">How much of its memory the map takes for them; 1 is all.</param>
    public void FitMap(long allocated, double share) =>
        _mapped = share < 0.5 ? long.MaxValue : Math.Max((long)(allocated / share), (long)ComputeEnvironment.AssuredDiskMb << 20);

    /// <summary>What may still come when so much is there.</summary>
    public long RoomFor(long allocated)
    {
        _there = Usable(allocated);
        return Size - Reserve - allocated;
    }

    /// <summary>Bytes that a folder may take of a file system. PostgreSQL must run, so a least size comes before the free share.</summary>
    /// <param name="available">What is free, and what the folder has.</param>
    /// <param name="size">Of the file system.</param>
    /// <param name="keepFreePercent">Share of that to leave free.</param>
    public static long Usable(long available, long size, int keepFreePercent) =>
        Math.Max(available - (size / 100 * keepFreePercent), Math.Min(available, (long)ComputeEnvironment.AssuredDiskMb << 20));

    private long Usable(long allocated)
    {
        var (free, size, _) = NativeFile.Room(_folder);
        return Usable(free + allocated, size, _keepFreePercent);
    }
}
