using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>Stores generated passwords and the values of a manifest's Secrets as files, for the cluster's processes.</summary>
internal sealed class SecretFolder(ClusterPaths paths)
{
    /// <summary>Not <c>secrets</c>: a folder of that name may be the user's, and this one is deleted with the cluster.</summary>
    public const string Name = "manifest-secrets";

    public string Root { get; } = Path.Combine(paths.Folder, Name);

    /// <summary>The file is empty without a password, as is <see cref="AppPassword"/>, so a running agent notices a later one.</summary>
    public string SuperuserPassword => Path.Combine(Root, "superuser");

    public string AppPassword => Path.Combine(Root, "app");

    /// <summary>Folder with a file for each role.</summary>
    public string RolePasswords => Path.Combine(Root, "roles");

    /// <summary>Folder with the user's <c>tls.crt</c>, <c>tls.key</c> or <c>ca.crt</c>, which replace the defaults for clients.</summary>
    public string ServerTls => Path.Combine(Root, "server");

    /// <summary>Folder with the files of custom queries, whether from Secrets or from ConfigMaps.</summary>
    public string Queries => Path.Combine(Root, "queries");

    /// <summary>The file's text; null if it is missing.</summary>
    public static string? Read(string file) => File.Exists(file) ? File.ReadAllText(file) : null;

    /// <summary>Folder with the keys of a Secret that a field names.</summary>
    public string Of(string secret) => Path.Combine(Root, "named", secret);

    /// <summary>Writes a file durably, whole or not at all; null deletes it.</summary>
    /// <returns>Whether that changed it.</returns>
    public bool Write(string file, string? text)
    {
        if (Read(file) == text)
        {
            return false;
        }

        if (text is null)
        {
            File.Delete(file);
            return true;
        }

        _ = UserFolders.CreatePrivate(paths.Folder);
        _ = Directory.CreateDirectory(Root, PrivateFiles.OwnerOnly);
        string folder = Directory.CreateDirectory(Path.GetDirectoryName(file)!, PrivateFiles.OwnerOnly).FullName;
        WholeFile.Replace(file, text, isDurable: text.Length > 0);

        // Each folder up to the cluster's may be new, so all of them are synced.
        for (; text.Length > 0 && folder.Length >= paths.Folder.Length; folder = Path.GetDirectoryName(folder)!)
        {
            NativeIo.SyncDirectory(folder);
        }

        return true;
    }

    /// <summary>Gives all values to the cluster that is about to take this one's place.</summary>
    public void CopyTo(SecretFolder other)
    {
        foreach (string file in Directory.Exists(Root) ? Directory.GetFiles(Root, "*", SearchOption.AllDirectories) : [])
        {
            _ = other.Write(Path.Combine(other.Root, Path.GetRelativePath(Root, file)), Read(file));
        }
    }

    /// <summary>Deletes the values that were stored for a cluster that was never made.</summary>
    public void DeleteIfOrphaned() => _ = Directory.Exists(Root) && !File.Exists(paths.Spec) ? Folders.Delete(Root) : null;
}
