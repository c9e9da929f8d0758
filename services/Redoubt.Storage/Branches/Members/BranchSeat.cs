using Redoubt.Storage.Segments;
using Redoubt.Storage.Segments.Ledger;

namespace Redoubt.Storage.Branches.Members;

/// <summary>Ties the ledger of one group of a branch to the root's membership.</summary>
/// <param name="made">The generation under which the branch was made.</param>
internal sealed class BranchSeat(GroupBranches group, string volume, ulong made) : IBranchSeat
{
    public SegmentLedger Root => group.Root;

    public BranchVoice Voice() => group.VoiceIn(volume, made);

    public void Enter(SegmentLedger ledger, string folderId) => group.Enter(volume, ledger, folderId);

    public void Leave(SegmentLedger ledger) => group.Leave(volume, ledger);

    public void Join(ulong generation) => group.Join([volume], generation);

    public void HearOf(ulong generation)
    {
        if (generation > group.Root.Members.Generation)
        {
            group.Root.PeersWanted.Set();
        }
    }
}
