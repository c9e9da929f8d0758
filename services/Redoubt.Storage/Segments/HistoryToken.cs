using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Segments;

/// <summary>
/// A token by which the copies of a group recognize their archive. It is kept in the segment file, so a disk that is rolled back loses
/// the tokens of the epochs that it undoes (docs/decisions/0225).
/// </summary>
/// <param name="Epoch">The epoch of the newest truncation when the token was made.</param>
/// <param name="Value">The token of a claim; or, of a refusal, a hash of the end of an archive whose WAL was seen to differ.</param>
internal readonly record struct HistoryToken(ulong Epoch, ulong Value, bool IsRefusal = false)
{
    /// <summary>None is made while the archive is away or refused, so the one that is needed is among the newest.</summary>
    private const int Most = 16;

    /// <summary>The newest of both, in an order on which all copies agree.</summary>
    public static HistoryToken[] Merge(IEnumerable<HistoryToken> known, IEnumerable<HistoryToken> added) =>
        [.. known.Union(added).OrderBy(token => (token.Epoch, token.Value)).TakeLast(Most)];

    /// <summary>Takes over a member's tokens, but none without its epoch's truncation: the two must be rolled back together.</summary>
    public static void Learn(SegmentLedger ledger, SegmentState peer)
    {
        if (peer is { Joined: true, ArchiveTokens.Count: > 0 })
        {
            ulong epoch = ledger.Epochs.TruncationEpoch;
            ledger.Archive.KeepTokens(
                [.. peer.ArchiveTokens.Where(t => t.Epoch <= epoch).Select(t => new HistoryToken(t.Epoch, t.Value, t.Refusal))]);
        }
    }

    public ArchiveToken ToMessage() => new() { Epoch = Epoch, Value = Value, Refusal = IsRefusal };
}
