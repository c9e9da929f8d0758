using Redoubt.Local.Children;

namespace Redoubt.Local.Upgrades;

/// <summary>The processes of the volume that an upgrade switches to.</summary>
/// <param name="Copies">They run, in index order.</param>
internal sealed record NextVolume(List<ManagedProcess> Copies, ManagedProcess.Definition Primary)
{
    /// <summary>Ends the copies of a volume that is given up.</summary>
    public Task AbandonAsync() => Task.WhenAll(Copies.Select(copy => copy.KillAsync(stay: true, wipe: false)));
}
