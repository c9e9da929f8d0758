using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Orchestration.Upgrades;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Upgrades;

/// <summary>A temporary branch of the new version, and the agent that upgrades it.</summary>
internal sealed class UpgradeJob(SupervisedCluster host, int postgres, string bin)
{
    /// <summary>The name of the agent's process, role and log.</summary>
    public const string Name = "upgrade";

    private readonly string _root = host.Spec.Volume.ToString("D");
    private volatile ManagedProcess? _process;

    /// <summary>The volume of the branch.</summary>
    public string Volume { get; } = Guid.NewGuid().ToString("D");

    /// <summary>Null before its start and after its stop.</summary>
    public ManagedProcess? Process => _process;

    private string Branch => $"{Name}-{Volume[..8]}";

    private string Folder => Path.Combine(host.Paths.Upgrade, Volume);

    /// <param name="snapshot">The snapshot to branch from; null means the present state.</param>
    public CreateBranchRequest Request(string? snapshot)
    {
        var request = new CreateBranchRequest
        {
            Root = _root,
            ParentVolume = _root,
            Name = Branch,
            Volume = Volume,
            Owner = BranchRecord.UpgradeOwner,
            MaxBytes = UpgradeTerms.BranchBytes,
            PgVersion = (uint)postgres,
        };
        if (snapshot is not null)
        {
            request.Snapshot = snapshot;
        }

        return request;
    }

    public async Task StartAsync(UpgradeEnvironment upgrade)
    {
        _ = UserFolders.CreateInside(Folder);
        NativeIo.SyncDirectory(host.Paths.Folder);
        var primary = host.Primary.Is;
        int[] ports = FreePorts.Take(2);
        string data = Path.Combine(Folder, "data"), http = $"127.0.0.1:{ports[0]}";
        var own = new Dictionary<string, string>
        {
            [Variables.Volume] = Volume,
            [Variables.Branch] = Branch,
            [Variables.Name] = Name,
            [Variables.PgVersion] = $"{postgres}",
            [Variables.PgBin] = bin,
            [Variables.DataDir] = data,
            [Variables.HttpListen] = http,
            [Variables.Port] = $"{ports[1]}",
            [Variables.TlsDir] = host.Spec.WithoutTls ? "" : Certify(),
            [Variables.CopyId] = "",
            [Variables.GatewayFile] = "",
            [Variables.DeclaredFile] = "",
            [Variables.RolePasswordsDir] = "",
            [Variables.ImportFile] = "",
            [Variables.ImportUriFile] = "",
        };
        var environment = ClusterDefinition.Merge(primary.Environment, own, upgrade.ToVariables());
        var process = host.NewProcess(
            primary with { Name = Name, Role = Name, DataDir = data, Http = http, Environment = environment }, Name);
        _process = process;
        await process.StartAsync();
    }

    /// <returns>The agent's report; null until it answers. Any exit of the agent counts as failure, despite its restart.</returns>
    public async Task<UpgradeReport?> ReportAsync()
    {
        if (_process is not { } process)
        {
            return null;
        }

        var report = await host.Status.ProbeAsync(process);
        string? failure = report switch
        {
            _ when process.Restarts > 0 || process.State != ManagedProcess.Running =>
                $"its agent has ended{(process.Problem is { } problem ? $" ({problem.TrimEnd('.')})" : "")}",
            { State: ProcessStates.Failed, Upgrade: not { Stage: UpgradeStages.Failed } } => report.Message ?? "its agent has failed",
            _ => null,
        };
        return failure is null ? report?.Upgrade : new UpgradeReport { Stage = UpgradeStages.Failed, Failure = failure };
    }

    /// <summary>Ends the agent, and deletes its files. The empty folder stays, so that the sweep knows of the branch.</summary>
    public async Task StopAsync()
    {
        if (_process is { } process)
        {
            _process = null;
            await process.KillAsync(stay: true, wipe: true);
        }
    }

    private string Certify()
    {
        string trusted = File.ReadAllText(host.Paths.AuthorityCertificate);
        string folder = Directory.CreateDirectory(Path.Combine(Folder, "tls"), PrivateFiles.OwnerOnly).FullName;
        using var authority = CertificateAuthority.Load(trusted, File.ReadAllText(host.Paths.AuthorityKey));
        var issued = authority.IssueForBranch(
            ClusterPaths.ComputeRole, Volume, _root, DateTimeOffset.UtcNow, CertificateAuthority.Lifetime);
        ClusterCertificates.Write(folder, issued, trusted);
        return folder;
    }
}
