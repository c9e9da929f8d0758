namespace Redoubt.Wal;

/// <summary>
/// Pages of an unlogged relation in an <c>XLOG_NOOP</c> record, which PostgreSQL skips and storage applies. The data is a magic with the
/// format number, the <see cref="PageKey"/> of the first page, and whole pages. A record without pages truncates the fork at that key.
/// </summary>
/// <remarks>
/// Full-page image records cannot be used instead. Their redo replaces the page's LSN, by which GiST finds page splits. And a standby would
/// write them into files that must not exist when it is promoted.
/// </remarks>
public static class KeptPages
{
    private const int HeaderLength = 8 + PageKey.EncodedLength;

    private static ReadOnlySpan<byte> Magic => "RDBTPAG1"u8;

    /// <summary>The record that stores consecutive pages byte for byte. It continues the WAL at <paramref name="control"/>.</summary>
    public static MadeRecord Store(ControlState control, in PageKey first, ReadOnlySpan<byte> pages)
    {
        byte[] data = new byte[HeaderLength + pages.Length];
        Magic.CopyTo(data);
        first.Write(data.AsSpan(Magic.Length));
        pages.CopyTo(data.AsSpan(HeaderLength));
        return control.MakeRecord(RmgrId.Xlog, KeptFile.Noop, xid: 0, data);
    }

    /// <summary>The record that frees the stored pages of a fork from block <paramref name="blocks"/> on.</summary>
    public static MadeRecord Truncate(ControlState control, in RelFileLocator rel, Fork fork, uint blocks) =>
        Store(control, new PageKey(rel, fork, blocks), []);

    /// <summary>Passes on what the data of an <c>XLOG_NOOP</c> record says, if it is of this kind.</summary>
    /// <exception cref="WalFormatException">It has a part of a page, or names a fork that is never kept.</exception>
    internal static void Split<TSink>(scoped in WalRecord record, ReadOnlySpan<byte> data, ref TSink sink)
        where TSink : struct, IRecordSink, allows ref struct
    {
        if (data.Length < HeaderLength || !data.StartsWith(Magic))
        {
            return;
        }

        var key = PageKey.Read(data[Magic.Length..]);
        var pages = data[HeaderLength..];
        if (key.Fork >= Fork.Init || pages.Length % PageRedo.PageSize != 0)
        {
            throw new WalFormatException(record.Start, $"{pages.Length} bytes at {key} are no pages of an unlogged relation.");
        }

        if (pages.IsEmpty)
        {
            sink.RelationTruncated(key.Rel, key.Fork, key.Block);
        }

        for (; !pages.IsEmpty; pages = pages[PageRedo.PageSize..])
        {
            var change = new BlockChange
            {
                Key = key,
                Lsn = record.End,
                Rmgr = BlockChange.Implicit,
                Info = (byte)ImplicitChange.Import,
                Image = pages[..PageRedo.PageSize],
            };
            sink.Block(change);
            key = key with { Block = key.Block + 1 };
        }
    }
}
