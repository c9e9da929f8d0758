using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Redoubt.Control.Values;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol.Tls;

namespace Redoubt.Local.Clusters;

/// <summary>The files of a local cluster.</summary>
/// <param name="Folder">Its folder.</param>
public sealed partial record ClusterPaths(string Folder)
{
    private const int LongestSocketPath = 100;

    /// <summary>The <see cref="ClusterSpec.VolumeFolder"/> of the volume whose files are meant; see <see cref="For"/>.</summary>
    public string? VolumeFolder { get; init; }

    /// <summary>Has a folder for each volume but the first.</summary>
    public string Volumes => Path.Combine(Folder, "volumes");

    /// <summary>Folder of the volume's membership, marker, restore file and certificates.</summary>
    public string VolumeFiles => VolumeFolder is null ? Folder : Path.Combine(Volumes, VolumeFolder);

    /// <summary>Exists while a major upgrade may have left something in storage. It has a folder for each of its agents.</summary>
    public string Upgrade => Path.Combine(Folder, "upgrade");

    /// <summary>What the cluster is.</summary>
    public string Spec => Path.Combine(Folder, "cluster.json");

    /// <summary>Name of the storage processes' certificate.</summary>
    public const string StorageRole = "storage";

    /// <summary>Name of the certificate of the compute, and of this program.</summary>
    public const string ComputeRole = "compute";

    /// <summary>Name of the certificate that PostgreSQL shows its clients.</summary>
    public const string ServerRole = "server";

    /// <summary>Name of the certificate by which storage processes copy from the cluster that theirs is made from.</summary>
    public const string SourceRole = "source";

    /// <summary>The gateway's certificate, and also its process, log and folder.</summary>
    public const string GatewayRole = "gateway";

    /// <summary>Where that cluster is, as storage processes read it.</summary>
    public string Restore => Path.Combine(VolumeFiles, "restore.json");

    /// <summary>A file for each cluster that copies from this one: its folder.</summary>
    public string NeededBy => Path.Combine(Folder, "needed-by");

    /// <summary>The branches' passwords and scripts, and the files of their computes.</summary>
    public string Branches => Path.Combine(Folder, "branches");

    /// <summary>The change streams' definitions and credentials, and the files of their processes.</summary>
    public string Streams => Path.Combine(Folder, "streams");

    /// <summary>Holds the default destination of each change stream.</summary>
    public string Events => Path.Combine(Folder, "events");

    /// <summary>Folder of certificates and keys: only its owner can enter.</summary>
    public string Tls => Path.Combine(Folder, "tls");

    /// <summary>Certificate of the cluster's own authority.</summary>
    public string AuthorityCertificate => Path.Combine(Tls, "ca.crt");

    /// <summary>Its key: no process but the supervisor reads it.</summary>
    public string AuthorityKey => Path.Combine(Tls, "ca.key");

    /// <summary>Held open by the supervisor while it lives.</summary>
    public string Lock => Path.Combine(Folder, "supervisor.lock");

    /// <summary>PostgreSQL parameters, <c>name = 'value'</c> a line.</summary>
    public string Parameters => Path.Combine(Folder, "parameters.conf");

    /// <summary>Client authentication rules, in the format of pg_hba.conf.</summary>
    public string Hba => Path.Combine(Folder, "pg_hba.conf");

    /// <summary>Roles, databases and extensions that there shall be.</summary>
    public string Declared => Path.Combine(Folder, "declared.json");

    /// <summary>Where the gateway listens for agents, and when the primary sleeps; missing without a gateway.</summary>
    public string Gateway => Path.Combine(Folder, "gateway.json");

    /// <summary>The peer's archive, and orders to switch roles; missing if it never had a peer.</summary>
    public string Peer => Path.Combine(Folder, "peer.json");

    /// <summary>What each compute may take of the disk, MiB.</summary>
    public string CacheSize => Path.Combine(Folder, "cache-size");

    /// <summary>Exists once the cluster has had a database: empty storage folders are lost disks from then on.</summary>
    public string VolumeMarker => Path.Combine(VolumeFiles, "volume-created");

    /// <summary>The newest configuration of the volume that the supervisor has issued.</summary>
    public string Membership => Path.Combine(VolumeFiles, "membership.json");

    /// <summary>Folder of the logs, one a process.</summary>
    public string Logs => Path.Combine(Folder, "logs");

    /// <summary>Unix socket of the supervisor: in the folder, or under /tmp when that name is too long for a socket.</summary>
    public string ControlSocket
    {
        get
        {
            string inFolder = Path.Combine(Folder, "control.sock");
            return inFolder.Length <= LongestSocketPath ? inFolder
                : Path.Combine(Path.GetTempPath(), $"redoubt-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Folder)))[..16]}.sock");
        }
    }

    /// <summary>What the processes of a role show and trust.</summary>
    public string TlsOf(string role) => role is ServerRole or GatewayRole ? Path.Combine(Tls, role) : Path.Combine(VolumeFiles, "tls", role);

    /// <summary>These paths with the files of a spec's volume.</summary>
    public ClusterPaths For(ClusterSpec spec) => this with { VolumeFolder = spec.VolumeFolder };

    /// <summary>What this program shows the storage processes; null: TLS is off.</summary>
    /// <exception cref="CliException">Its files cannot be used.</exception>
    public TlsIdentity? Identity(ClusterSpec spec)
    {
        try
        {
            return spec.WithoutTls ? null : TlsIdentity.Open(For(spec).TlsOf(ComputeRole), spec.Volume.ToString("D"));
        }
        catch (TlsFilesException e)
        {
            throw new CliException($"{e.Message}", "run this as the user who ran ./redoubt up");
        }
    }

    /// <summary>What the cluster is; null when that cannot be read. For messages, which must not fail.</summary>
    public ClusterSpec? TryLoad()
    {
        try
        {
            return ClusterSpec.Load(Spec);
        }
        catch (Exception e) when (e is CliException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Folder of one process.</summary>
    public string Process(string name) => Path.Combine(Folder, name);

    /// <summary>Where one process has its data of the volume.</summary>
    public string DataOf(string name) => Path.Combine(Folder, name, VolumeFolder ?? "");

    /// <summary>The inverse of <see cref="DataOf"/>, for any volume.</summary>
    public string NameOf(string data) => Path.GetRelativePath(Folder, data).Split('/')[0];

    /// <summary>Log file of one process.</summary>
    public string LogOf(string name) => Path.Combine(Logs, name + ".log");

    /// <summary>What names this cluster on the command line, for hints: the folder too, where the name alone would mean another one.</summary>
    public string Options(string name) => Folder == Of(name, null).Folder ? $"--name {name}" : $"--name {name} --dir {UserText.ShellWord(Folder)}";

    /// <exception cref="CliException">There is no cluster in the folder, or its file is damaged.</exception>
    public ClusterSpec RequireSpec() => ClusterSpec.Load(Spec) ?? throw NoCluster();

    public CliException NoCluster() => CliException.NotFound($"There is no cluster in {Folder}", "make one with ./redoubt up");

    /// <summary>The other clusters in the home and beside this one.</summary>
    public IEnumerable<ClusterPaths> Neighbours() => new[] { RepositoryLayout.Home, Path.GetDirectoryName(Folder) }.Distinct()
        .Where(Directory.Exists).SelectMany(parent => Directory.EnumerateDirectories(parent!)).Select(folder => new ClusterPaths(folder))
        .Where(other => other.Folder != Folder && File.Exists(other.Spec));

    /// <summary>The cluster of that name, or in that folder.</summary>
    /// <exception cref="CliException">The name cannot be a folder's.</exception>
    public static ClusterPaths Of(string name, string? folder)
    {
        if (!NamePattern().IsMatch(name))
        {
            throw CliException.Usage($"{UserText.Quote(name)} is not a valid cluster name", "use lower-case letters, digits and '-', at most 40.");
        }

        return new ClusterPaths(Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder ?? Path.Combine(RepositoryLayout.Home, name))));
    }

    /// <summary>The clusters in <see cref="RepositoryLayout.Home"/>, by name.</summary>
    public static IEnumerable<ClusterPaths> InHome() =>
        (Directory.Exists(RepositoryLayout.Home) ? Directory.GetDirectories(RepositoryLayout.Home) : [])
        .Order(StringComparer.Ordinal).Select(folder => new ClusterPaths(folder)).Where(paths => Path.Exists(paths.Spec))
        .Select(InPlaceRecord.OwnerOf).Distinct();

    [GeneratedRegex(@"^[a-z0-9][a-z0-9-]{0,39}\z")]
    private static partial Regex NamePattern();
}
