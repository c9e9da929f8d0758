using Redoubt.Control.Branches;
using Redoubt.Control.Environments;
using Redoubt.Control.Gateway;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>The files and the environment of a branch's compute. It gets no key and no password of its parent.</summary>
internal sealed class BranchComputeFiles(BranchHost host, Branch branch)
{
    /// <summary>Small and independent of the cluster's setting, because many branches may be awake at once.</summary>
    private const string SharedBuffers = "32MB";

    /// <summary>The superuser, and the application's role if there is one.</summary>
    private string[] _ownRoles = [];

    public string Folder { get; } = host.Folder.ComputeFolder(branch.Volume);

    /// <summary>Writes all files, and returns the definition of the process.</summary>
    /// <param name="newerBin">The folder of PostgreSQL's programs if the branch has a newer major version; else null.</param>
    public ManagedProcess.Definition Prepare(BranchRecord record, string? newerBin)
    {
        _ = UserFolders.CreateInside(Folder);
        _ownRoles = [ClusterLogins.Superuser, .. (record.Role ?? host.Cluster.Stored.AppUser) is { } app ? [app] : (string[])[]];
        IssueCertificates();
        WriteSettings(record.SleepAfterMs);
        string passwordFile = host.Folder.PasswordFile(branch.Volume);
        WholeFile.Replace(passwordFile, record.Password);
        WholeFile.Replace(passwordFile + ClusterLogins.PassFileExtension, ClusterLogins.PassLine(_ownRoles[0], record.Password));
        WholeFile.Replace(In("app-password"), record.AppPassword);
        WholeFile.Replace(In("scripts.json"), new BranchScripts(record.Scripts).ToJson());
        var primary = host.Cluster.Primary.Is;
        int[] ports = FreePorts.Take(2);
        string name = BranchCompute.NameOf(branch.Name), http = $"127.0.0.1:{ports[0]}";
        var environment = new Dictionary<string, string>(primary.Environment)
        {
            [Variables.Volume] = branch.Volume,
            [Variables.Name] = name,
            [Variables.Role] = ProcessRoles.Primary,
            [Variables.Follow] = "",
            [Variables.FollowVolume] = "",
            [Variables.FollowKeyFile] = "",
            [Variables.AsOf] = "",
            [Variables.ImportFile] = "",
            [Variables.ImportUriFile] = "",
            [Variables.CopyId] = branch.Volume,
            [Variables.Branch] = branch.Name,
            [Variables.BranchScriptsFile] = In("scripts.json"),

            // The parent's declared roles would undo a script that takes their rights away.
            [Variables.DeclaredFile] = "",
            [Variables.RolePasswordsDir] = "",
            [Variables.DataDir] = In("data"),
            [Variables.HttpListen] = http,
            [Variables.Port] = $"{ports[1]}",
            [Variables.ParametersFile] = In("parameters.conf"),
            [Variables.GatewayFile] = In("gateway.json"),
            [Variables.TlsDir] = host.Spec.WithoutTls ? "" : In("tls"),
            [Variables.ServerTlsDir] = host.Spec.WithoutTls ? "" : In("server"),
            [Variables.SuperuserPasswordFile] = passwordFile,
            [Variables.AppUser] = _ownRoles.ElementAtOrDefault(1) ?? "",
            [Variables.AppPasswordFile] = _ownRoles is [_, not ClusterLogins.Superuser] ? In("app-password") : "",
            [Variables.HbaFile] = In("pg_hba.conf"),
        };
        if (newerBin is not null)
        {
            var upgrade = new UpgradeEnvironment { OldBin = primary.Environment[Variables.PgBin] };
            environment = ClusterDefinition.Merge(
                environment, upgrade.ToVariables(), [new(Variables.PgVersion, $"{branch.PgVersion}"), new(Variables.PgBin, newerBin)]);
        }

        return primary with { Name = name, Role = BranchCompute.Role, DataDir = In("data"), Http = http, Environment = environment };
    }

    /// <summary>Writes the files that the agent rereads while it runs.</summary>
    public void WriteSettings(long sleepAfterMs)
    {
        string parameters = File.ReadAllText(host.Paths.Parameters) + "\n" + ParametersFile.Line("shared_buffers", SharedBuffers);
        WholeFile.Replace(In("parameters.conf"), parameters);
        var stored = host.Cluster.Stored;
        WholeFile.Replace(In("pg_hba.conf"), stored.Hba + LocalAuth.Rules(stored, _ownRoles));
        var gateway = host.Cluster.Gateway.Process?.Is.Environment ?? throw new CliException($"{host.Spec.Name} has no gateway.");

        // A branch has its cluster's connection pool settings. It has no replicas, so reads are not routed.
        var cluster = File.Exists(host.Paths.Gateway) ? GatewaySettings.Parse(File.ReadAllText(host.Paths.Gateway)) : null;
        var settings = new GatewaySettings([gateway[Variables.LinkListen]], sleepAfterMs == 0 ? null : sleepAfterMs)
        {
            PoolSize = cluster?.PoolSize,
            PoolQueueLength = cluster?.PoolQueueLength,
            PoolQueueTimeoutMs = cluster?.PoolQueueTimeoutMs,
            ClientAddress = gateway[Variables.Listen],
            Volume = host.Spec.GatewayVolume?.ToString("D"),
        };
        WholeFile.Replace(In("gateway.json"), settings.ToJson());
    }

    /// <summary>Makes or renews the certificates. The server's is not for <c>localhost</c>, so it cannot pass for the parent's.</summary>
    public void IssueCertificates()
    {
        if (host.Spec.WithoutTls)
        {
            return;
        }

        string trusted = File.ReadAllText(host.Paths.AuthorityCertificate);
        using var authority = CertificateAuthority.Load(trusted, File.ReadAllText(host.Paths.AuthorityKey));
        var (now, lifetime) = (DateTimeOffset.UtcNow, CertificateAuthority.Lifetime);
        string? gateway = host.Spec.GatewayVolume?.ToString("D");
        Write("tls", authority.IssueForBranch(ClusterPaths.ComputeRole, branch.Volume, host.Root, now, lifetime, gateway));
        WholeFile.Replace(In(TlsIdentity.AuthoritiesFile), trusted);
        Write("server", authority.IssueForHosts([$"{branch.Name}.branch.localhost"], now, lifetime));

        void Write(string folder, IssuedCertificate issued) =>
            ClusterCertificates.Write(Directory.CreateDirectory(In(folder), PrivateFiles.OwnerOnly).FullName, issued, trusted);
    }

    private string In(string name) => Path.Combine(Folder, name);
}
