using Redoubt.Wal;

namespace Redoubt.Verify.Masks;

/// <summary>
/// Hints that a running PostgreSQL writes to its pages without logging them and that <see cref="PageMask"/> leaves visible, because
/// <c>wal_consistency_checking</c> never meets them.
/// </summary>
public static class UnloggedHints
{
    /// <summary>Clears them in an 8,192-byte page.</summary>
    public static void Hide(byte rmgr, Span<byte> page, uint block)
    {
        if (rmgr == RmgrId.SpGist && block == 0)
        {
            // SpGistLUPCache, after the metapage's magic number (access/spgist_private.h).
            page[(BufferMask.HeaderSize + 4)..].Clear();
        }
    }
}
