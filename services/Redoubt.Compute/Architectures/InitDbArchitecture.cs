using Redoubt.Compute.Cache;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Architectures;

/// <summary>
/// Finds the architecture on which initdb ran, for a volume without an <see cref="ArchitectureRecord"/>. PostgreSQL 17 stores a constant
/// of an expression as text, and prints each byte as a <c>char</c> (<c>outDatum</c>, outfuncs.c). The default 0.0 of
/// <c>make_interval</c> has two bytes 0x80, and is not compressed.
/// </summary>
internal static class InitDbArchitecture
{
    private const int PagesAtOnce = 8;

    /// <summary>pg_proc of template0, to which no user adds functions (pg_database.dat, pg_proc.h).</summary>
    public static readonly RelFileLocator Functions = new(RelPath.DefaultSpace, 4, 1255);

    /// <summary>Returns null if template0 was dropped or rewritten. Blocks on storage.</summary>
    public static string? Find(BootstrapData data, PageFetcher fetcher)
    {
        var buffer = new byte[PagesAtOnce * PageRedo.PageSize];
        string? found = null;

        // The search runs backwards, because the row of make_interval is among the last.
        for (long end = data.Forks.BlocksOf(Functions, Fork.Main); end > 0 && found is null; end -= PagesAtOnce)
        {
            int count = (int)Math.Min(PagesAtOnce, end);
            var pages = buffer.AsMemory(0, count * PageRedo.PageSize);
            fetcher.Get(new PageKey(Functions, Fork.Main, (uint)(end - count)), count, pages);
            found = In(pages.Span);
        }

        return found;
    }

    /// <summary>Finds the architecture in pages of pg_proc; null if they lack the row.</summary>
    public static string? In(ReadOnlySpan<byte> pages)
    {
        if (pages.IndexOf(":constvalue 6 [ 24 0 0 0 -128 -128 ]"u8) >= 0)
        {
            return CpuArchitecture.Amd64;
        }

        return pages.IndexOf(":constvalue 6 [ 24 0 0 0 128 128 ]"u8) >= 0 ? CpuArchitecture.Arm64 : null;
    }
}
