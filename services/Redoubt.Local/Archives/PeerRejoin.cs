using Redoubt.Archive.Targets;
using Redoubt.Control.Imports;
using Redoubt.Control.Peers;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Local.Archives;

/// <summary>Makes a diverged cluster its peer's standby: an in-place restore from the peer's archive, which it then follows.</summary>
internal static class PeerRejoin
{
    /// <summary>The <see cref="InPlaceRecord.Request"/> of a rejoin.</summary>
    public const string Request = "rejoin";

    /// <summary>Does all steps but the last, which is to start the cluster.</summary>
    /// <exception cref="CliException">The cluster has not diverged, or cannot get another volume.</exception>
    public static async Task RunAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        var status = await ControlClient.StatusAsync(paths, cancellation);
        if (status.Peer is not { Role: PeerRoles.Diverged } peer)
        {
            throw new CliException($"{status.Name} has not diverged from a peer, and need not rejoin.");
        }

        var before = await InPlaceRestore.RequireAsync(status.Name, paths, cancellation, rejoins: true);
        if (await ImportClient.ReadAsync(paths, cancellation) is { IsSettled: false } import)
        {
            Console.Error.WriteLine($"Its {import.Title()} cannot continue; drop its subscription or slot on the other server.");
        }

        var followed = before.Follows!;
        var request = new RestoreRequest(followed.Url, followed.KeyFile, new RecoveryTarget.Standby()) { Volume = followed.Volume };
        var (archive, point) = await ArchiveRestore.FindAsync(request, cancellation);
        using (archive)
        {
            var volume = Guid.NewGuid();
            var spec = ArchiveRestore.Of(before with { Volume = volume }, archive, point, follows: true) with
            {
                Copies = before.Copies,
                Fork = InPlaceRestore.ForkOf(before, point, isOwn: false),
                Term = peer.Rejoined($"{before.Volume}", $"{volume}").Record,
            };
            string snapshot = await KeepAsync(paths, $"before-term-{peer.Term}", cancellation);
            Console.WriteLine($"Its peer was promoted, and {peer.DescribeUnarrived()}. The snapshot {snapshot} keeps them.");
            await InPlaceRestore.RunAsync(
                before, paths, new Lsn(point.At), Request, folder => ArchiveRestore.Write(folder, spec, archive, point), cancellation);
        }
    }

    /// <summary>Takes a snapshot under the first free name of NAME, NAME-2, NAME-3 and so on, and returns that name.</summary>
    private static async Task<string> KeepAsync(ClusterPaths paths, string name, CancellationToken cancellation)
    {
        using var client = await SnapshotClient.OpenAsync(paths, cancellation);
        var taken = (await client.ListAsync(cancellation)).Select(snapshot => snapshot.Name);
        name = Enumerable.InfiniteSequence(2, 1).Select(number => $"{name}-{number}").Prepend(name).Except(taken).First();
        return (await client.CreateAsync(name, of: "", neededBy: "", cancellation)).Name;
    }
}
