namespace Redoubt.Storage.Segments.Ledger;

/// <summary>What this copy knows of the volume's archive.</summary>
internal sealed class LedgerArchive(LedgerState shared)
{
    private ulong _archived;

    /// <summary>The tokens of the newest epochs that were archived.</summary>
    public IReadOnlyList<HistoryToken> Tokens => shared.File.ArchiveTokens ?? [];

    /// <summary>End of the group's log in the archive, as far as it is known here; 0: nothing is.</summary>
    public ulong Archived => Volatile.Read(ref _archived);

    /// <summary>Adds to <see cref="Tokens"/>, durably.</summary>
    public void KeepTokens(HistoryToken[] tokens)
    {
        if (!HistoryToken.Merge(Tokens, tokens).SequenceEqual(Tokens))
        {
            using var change = shared.Changes.EnterScope();
            shared.Persist(shared.File with { ArchiveTokens = HistoryToken.Merge(Tokens, tokens) });
        }
    }

    /// <summary>The archive has the group's log up to here.</summary>
    public void HearArchived(ulong end)
    {
        lock (shared.Gate)
        {
            _archived = Math.Max(_archived, end);
        }
    }

    /// <summary>The archive has turned out not to be this volume's.</summary>
    public void ForgetArchived() => shared.Locked(() => _archived = 0);
}
