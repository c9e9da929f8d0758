using Redoubt.Local.Verify.Pages;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Local.Verify;

/// <summary>Checks the hint bits that only a compute's page has against storage's <c>pg_xact</c>, because queries trust them.</summary>
internal sealed class ServerHints(GroupRouter router, LocalComparison.Fetch fetch)
{
    // pg_xact has two status bits for each transaction (access/clog.h).
    private const int PerByte = 4;
    private const uint PerPage = PerByte * PageRedo.PageSize;
    private const int Committed = 1;
    private const int Aborted = 2;
    private const int MostPages = 1024;

    private readonly Dictionary<uint, ReadOnlyMemory<byte>> _pages = [];

    /// <summary>Whether <c>pg_xact</c> contradicts any hint. A crashed or truncated transaction has no status, and so cannot.</summary>
    public async Task<bool> IsAnyFalseAsync(IEnumerable<UnloggedHints.Outcome> hints, CancellationToken cancellation)
    {
        foreach (var (xid, isCommitted) in hints)
        {
            if (!_pages.TryGetValue(xid / PerPage, out var page))
            {
                if (_pages.Count == MostPages)
                {
                    _pages.Clear();
                }

                var key = new PageKey(default, Fork.SlruXact, xid / PerPage);
                _pages[key.Block] = page = (await fetch(router.GroupOf(key), [key], cancellation)).Page(0);
            }

            int status = (page.Span[(int)(xid % PerPage / PerByte)] >> (int)(2 * (xid % PerByte))) & 3;
            if (status == (isCommitted ? Aborted : Committed))
            {
                return true;
            }
        }

        return false;
    }
}
