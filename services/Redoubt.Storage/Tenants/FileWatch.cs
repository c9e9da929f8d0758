using Redoubt.Processes;
using Redoubt.Storage.Nodes;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Tenants;

/// <summary>
/// Checks every ten seconds that the files of all tenants still exist, and has the volumes that lost some reopened
/// (docs/internals/storage-repair.md#missing-files). The check does not end idleness, and opens no parked file.
/// </summary>
internal sealed class FileWatch(StorageNode node, TenantTable tenants)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <exception cref="IOException">Files were lost, and the process must be restarted.</exception>
    public async Task RunAsync(Task shutdown)
    {
        while (await Task.WhenAny(shutdown, Cadence.WaitAsync(Period, CancellationToken.None)).ConfigureAwait(false) != shutdown)
        {
            if (Check() is { } loss)
            {
                throw new IOException($"{loss}; the next start gets what is missing from the other copies.");
            }
        }

        await shutdown.ConfigureAwait(false);
    }

    /// <returns>Why the process must start again; null when it need not.</returns>
    public string? Check()
    {
        if (tenants.Dedicated is not { Options.Segments.Count: 1 } && node.HasLostLock)
        {
            return $"{node.Options.DataDir} was emptied or replaced";
        }

        foreach (var tenant in tenants.All)
        {
            if (tenant.TryEnter() is not { } open)
            {
                continue;
            }

            try
            {
                Check(tenant, open);
            }
            catch (Exception e)
            {
                // One tenant's disk error must not end the process.
                open.Segments[0].Core.Context.BackgroundFailed(e.Message);
            }
            finally
            {
                tenant.Exit();
            }
        }

        return tenants.Dedicated is { Lost.IsCompleted: true } dedicated ? dedicated.Lost.Result : null;
    }

    private static void Check(Tenant tenant, OpenTenant open)
    {
        if (MustReopen(open.Root) is { } loss)
        {
            tenant.ReportLoss(loss);
            return;
        }

        foreach (var branch in open.Branches.Open.All)
        {
            if (branch is { Closing: null, Volume: { } volume } && MustReopen(volume) is not null)
            {
                _ = open.Branches.Open.Close(branch);
            }
        }

        open.Branches.Members.CheckClosed();
    }

    private static string? MustReopen(VolumeHost volume)
    {
        if (!volume.Workers.TryEnter())
        {
            return null;
        }

        try
        {
            string? loss = volume.Segments.ConvertAll(s => FileCheck.Run(s.Core.Context, s.Core.Ledger, s.Store)).Find(l => l is not null);

            // The open files of a volume's only copy are all that is left of the data, so it stays open, in the failed state.
            if (loss is null || volume.Peers.All.Count == 0)
            {
                return null;
            }

            volume.Parts.Logger.FilesLost(loss);
            return loss;
        }
        finally
        {
            volume.Workers.Exit();
        }
    }
}
