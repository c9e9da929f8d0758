using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Membership as release 33c64ee stores and reads it. Its computes keep running during a rolling upgrade. They count by copy, and
/// leave out a process whose <c>place</c> is below the highest membership epoch that they have heard for its copy.
/// </summary>
internal static class ReleasedMembers
{
    /// <summary>Above every membership epoch that the release has given out.</summary>
    private const ulong FirstEpoch = 1UL << 32;

    /// <summary>The id under which the disk of an older segment file is a member; null: it is none.</summary>
    public static string? DiskIdOf(SegmentFile file, int copy)
    {
        string id = file.PlaceId.Length > 0 ? file.PlaceId : ConfigurationRules.FirstDisk(copy);
        string holder = file.Members.Find(m => m.Copy == copy)?.Id ?? ConfigurationRules.FirstDisk(copy);
        return file.Joined && id == holder ? id : null;
    }

    /// <summary>Fills in <c>members</c> and <c>place</c> of a state that has all else.</summary>
    public static void Describe(SegmentState state, SegmentFile file, int copy, Seat seat)
    {
        if (state.Configuration is not { } configuration)
        {
            // The release's compute counts any process that obeys its epoch, unless it hears of a newer holder of that copy.
            List<PlaceHolder> holders = file.Joined
                ? file.Members
                : [.. file.Members.Where(m => m.Copy != copy), new PlaceHolder(copy, FirstEpoch / 2, ConfigurationRules.NoDisk)];
            state.Members.AddRange(holders.Select(m => new Member { Copy = (uint)m.Copy, Epoch = m.Epoch, Id = m.Id }));
            state.Place = file.Joined ? file.Members.Find(m => m.Copy == copy)?.Epoch ?? 0 : 0;
            return;
        }

        ulong epoch = FirstEpoch + configuration.Generation;
        state.Members.AddRange(
            configuration.Members.Select(m => new Member { Copy = m.Copy, Epoch = epoch, Id = m.Disks[file.Group], Address = m.Address }));

        // A copy that is being replaced counts for neither disk: a quorum of the others is one in both sets.
        state.Place = seat is { InMembers: true, InNext: true } ? epoch : 0;
    }
}
