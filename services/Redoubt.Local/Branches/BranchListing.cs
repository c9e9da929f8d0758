using System.Globalization;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration.Branches;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Local.Branches;

/// <summary>Describes branches for <c>branch list</c>, from storage's entry, the local record and the compute's state.</summary>
internal sealed class BranchListing(BranchHost host, BranchCatalog catalog, BranchComputes computes)
{
    /// <summary>Short, so that a hung storage copy does not delay every branch command.</summary>
    private static readonly TimeSpan InventoryTimeout = TimeSpan.FromSeconds(1);

    public async Task<IReadOnlyList<ListedBranch>> DescribeAsync(IEnumerable<Branch> branches, string? user = null)
    {
        var stored = host.Cluster.Stored;
        var listed = await Task.WhenAll(branches.Select(branch => DescribeAsync(branch, user, stored)));
        var inventory = await host.Cluster.Status.InventoryAsync(host.Cluster.Storage, host.Spec.WriteQuorum, InventoryTimeout);
        return Array.ConvertAll(listed, branch => inventory.Find(branch.Volume) switch
        {
            { IsLost: true } lost => branch with { State = ListedBranch.Lost, Copies = 0, Message = lost.Message },
            { Lacking.Count: > 0 } incomplete => branch with { Message = branch.Message ?? incomplete.Message },
            _ => branch,
        });
    }

    /// <summary>The number of branches and their running computes; null if there is no branch.</summary>
    public async Task<BranchesStatus?> StatusAsync()
    {
        int count = catalog.IsKnown ? catalog.Live.Count : host.Folder.Volumes.Count();
        var processes = computes.All.Select(c => (c.Process, Version: host.VersionOf(c.Branch))).Where(c => c.Process is not null);
        return count == 0 ? null : new BranchesStatus(count, await Task.WhenAll(processes.Select(async c =>
            await host.Cluster.Status.DescribeAsync(c.Process!) with { Postgres = c.Version == host.Spec.Postgres ? null : c.Version })));
    }

    private static string Time(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>The branch's connection URI. If its record is lost, the URI has port 0, on which nothing listens.</summary>
    private string UriOf(BranchRecord? record, string? user, ClusterSpec cluster)
    {
        user ??= record?.Role ?? ClusterLogins.Superuser;
        string? password = user switch
        {
            ClusterLogins.Superuser => record?.Password,
            _ when user == (record?.Role ?? cluster.AppUser) => record?.AppPassword,
            _ => new ClusterLogins(host.Paths).PasswordOf(user, cluster),
        };
        string uri = LocalDatabase.As(LocalDatabase.Uri($"{record?.Port ?? 0}"), user, password);
        return LocalDatabase.InDatabase(uri, ClusterLogins.DatabaseOf(user, cluster));
    }

    private async Task<ListedBranch> DescribeAsync(Branch branch, string? user, ClusterSpec cluster)
    {
        var record = host.Folder.TryRead(branch.Volume);
        var (state, message) = record is null ? (ProcessStates.Failed, host.Folder.Lost(branch)) : await StateAsync(branch);
        return new ListedBranch
        {
            Name = branch.Name,
            Parent = branch.ParentVolume == host.Root ? host.Spec.Name : branch.ParentName,
            Lsn = new Lsn(branch.Lsn).ToString(),
            State = state,
            Postgres = host.VersionOf(branch),
            Uri = UriOf(record, user, cluster),
            Bytes = (long)branch.Bytes,
            Expires = branch.ExpiresUnixMs == 0 ? null : Time(branch.ExpiresUnixMs),
            Created = Time(branch.CreatedUnixMs),
            MaxBytes = (long)branch.MaxBytes,
            Copies = (int)branch.Copies,
            Volume = branch.Volume,
            Backup = BackupStatus.Of(branch, host.Spec.Archive),
            Message = branch.Message.Length > 0 ? branch.Message : message,
        };
    }

    private async Task<(string State, string? Message)> StateAsync(Branch branch)
    {
        if (catalog.DetachedInto(branch.Volume) is { } cluster)
        {
            return (ListedBranch.Detaching, $"the cluster {cluster} is copying it");
        }

        if ((catalog.IsUndecided(branch.Name) ? BranchCatalog.OpenReset : computes.FailureOf(branch.Volume)) is { } failure)
        {
            return (ProcessStates.Failed, failure);
        }

        var member = computes.Of(branch.Volume)?.Process is { } process ? await host.Cluster.Status.DescribeAsync(process) : null;
        return (member?.State ?? ProcessStates.Sleeping, member?.Message);
    }
}
