namespace Redoubt.Storage.Segments.Ledger;

/// <summary>What the ledger of one group of a branch needs from its root's membership (docs/decisions/0143).</summary>
internal interface IBranchSeat
{
    /// <summary>The same group's ledger in the root.</summary>
    SegmentLedger Root { get; }

    /// <summary>Whether this disk votes in the branch now. It takes no lock.</summary>
    BranchVoice Voice();

    /// <summary>The branch's ledger has opened, and follows the root from now on.</summary>
    void Enter(SegmentLedger ledger, string folderId);

    void Leave(SegmentLedger ledger);

    /// <summary>Records that this disk has joined the branch under a generation.</summary>
    void Join(ulong generation);

    /// <summary>A caller claims a generation. If that is newer, the root asks its own peers.</summary>
    void HearOf(ulong generation);
}
