using System.Text;
using Redoubt.Control.Restores;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Local.Clusters;

/// <summary>What the storage processes of a cluster that is made from another one's snapshot are told of that one, and what stands in that one's folder of it.</summary>
internal static class RestoreFiles
{
    /// <summary>Says in the source's folder that it is needed.</summary>
    public static void Register(ClusterPaths source, string name, ClusterPaths restored)
    {
        Directory.CreateDirectory(source.NeededBy);
        File.WriteAllText(Path.Combine(source.NeededBy, name), restored.Folder);
    }

    /// <summary>It is not needed any more.</summary>
    public static void Unregister(ClusterPaths source, string name) => File.Delete(Path.Combine(source.NeededBy, name));

    /// <summary>Where a cluster is that copies pages from one.</summary>
    public static ClusterPaths FolderOf(ClusterPaths source, string name) => new(File.ReadAllText(Path.Combine(source.NeededBy, name)));

    /// <summary>Clusters that still copy pages from one.</summary>
    public static IReadOnlyList<string> Needing(ClusterPaths source, ClusterSpec spec) => !Directory.Exists(source.NeededBy) ? [] :
    [
        .. Directory.EnumerateFiles(source.NeededBy)
            .Select(file => Path.GetFileName(file))
            .Where(name => ClusterSpec.Load(FolderOf(source, name).Spec)?.RestoredFrom is { } from && spec.Has(from.ClusterVolume)),
    ];

    /// <summary>What the cluster that is registered under a name copies; null: there is none, or it cannot be read.</summary>
    public static RestoredFrom? CopiedBy(ClusterPaths source, string name)
    {
        try
        {
            return FolderOf(source, name).TryLoad()?.RestoredFrom;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>A certificate by which storage processes of another volume read the snapshots of this one, or only those of a branch's volume.</summary>
    public static void IssueCertificate(ClusterPaths source, ClusterSpec spec, ClusterPaths restored, string? branch = null)
    {
        if (spec.WithoutTls)
        {
            return;
        }

        try
        {
            string folder = restored.TlsOf(ClusterPaths.SourceRole), trusted = File.ReadAllText(source.AuthorityCertificate);
            using var authority = CertificateAuthority.Load(trusted, File.ReadAllText(source.AuthorityKey));
            foreach (string made in new[] { restored.Tls, folder })
            {
                Directory.CreateDirectory(made, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            }

            var (volume, now) = (spec.Volume.ToString("D"), DateTimeOffset.UtcNow);
            var issued = branch is null
                ? authority.Issue(ClusterPaths.SourceRole, volume, serves: false, now, CertificateAuthority.Lifetime)
                : authority.IssueForBranch(ClusterPaths.SourceRole, branch, volume, now, CertificateAuthority.Lifetime);
            ClusterCertificates.Write(folder, issued, trusted);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TlsFilesException)
        {
            throw new CliException(
                $"The certificate authority of {spec.Name} cannot be used ({e.Message.TrimEnd('.')})",
                "run this as the user who ran ./redoubt up");
        }
    }

    /// <summary>Writes where the source's storage processes are, whole or not at all, when that has changed.</summary>
    public static void Write(ClusterPaths restored, RestoredFrom from, bool withoutTls, IEnumerable<string> endpoints) =>
        Write(restored, Document(restored, from, withoutTls, endpoints));

    /// <summary>What storage reads of a source with those processes.</summary>
    public static RestoreDocument Document(ClusterPaths restored, RestoredFrom from, bool withoutTls, IEnumerable<string> endpoints) =>
        RestoreDocument.FromSnapshot(from.Volume.ToString("D"), from.Pin, from.Snapshot, endpoints, withoutTls ? null : restored.TlsOf(ClusterPaths.SourceRole), from.Groups);

    /// <summary>Writes of what the cluster is made, whole or not at all, when that has changed.</summary>
    public static void Write(ClusterPaths restored, RestoreDocument document)
    {
        byte[] text = Encoding.UTF8.GetBytes(document.ToJson());
        if (File.Exists(restored.Restore) && File.ReadAllBytes(restored.Restore).AsSpan().SequenceEqual(text))
        {
            return;
        }

        WholeFile.Replace(restored.Restore, text);
    }
}
