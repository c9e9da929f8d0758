using System.Text.RegularExpressions;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>The values of a manifest's Secrets, as the cluster's processes read them. Only the owner can read them.</summary>
internal sealed partial class SecretFolder(ClusterPaths paths)
{
    /// <summary>Not <c>secrets</c>: a folder of that name may be the user's, and this one is deleted with the cluster.</summary>
    public const string Name = "manifest-secrets";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    public string Root { get; } = Path.Combine(paths.Folder, Name);

    /// <summary>Empty without a password, as is <see cref="AppPassword"/>: a running agent takes one that comes later.</summary>
    public string SuperuserPassword => Path.Combine(Root, "superuser");

    public string AppPassword => Path.Combine(Root, "app");

    /// <summary>Folder with a file for each role.</summary>
    public string RolePasswords => Path.Combine(Root, "roles");

    /// <summary>Folder with those of <c>tls.crt</c>, <c>tls.key</c> and <c>ca.crt</c> that replace the cluster's own for clients.</summary>
    public string ServerTls => Path.Combine(Root, "server");

    /// <summary>The superuser's password as libpq's password file; null: no rule asks for it, or there is none.</summary>
    public string? PassFile => PassFileOf(SuperuserPassword);

    /// <inheritdoc cref="PassFile"/>
    public static string? PassFileOf(string? passwordFile) => File.Exists(passwordFile + ".pgpass") ? passwordFile + ".pgpass" : null;

    /// <summary>Null: the file is missing.</summary>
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

        _ = UserFolders.Create(paths.Folder);
        _ = Directory.CreateDirectory(Root, OwnerOnly);
        string folder = Directory.CreateDirectory(Path.GetDirectoryName(file)!, OwnerOnly).FullName;
        BranchFolder.WritePrivate(file, text, isDurable: text.Length > 0);
        for (; text.Length > 0 && folder.Length >= paths.Folder.Length; folder = Path.GetDirectoryName(folder)!)
        {
            NativeIo.SyncDirectory(folder);
        }

        return true;
    }

    /// <summary>Writes the password files that are missing, and <see cref="PassFile"/>.</summary>
    public void Complete(ClusterSpec spec)
    {
        foreach (string file in ((string[])[SuperuserPassword, AppPassword]).Where(file => !File.Exists(file)))
        {
            _ = Write(file, "");
        }

        string password = Read(SuperuserPassword)!.TrimEnd('\r', '\n');
        bool isNeeded = password.Length > 0 && !password.StartsWith("SCRAM-SHA-256$", StringComparison.Ordinal)
            && PasswordMethod().IsMatch(spec.Hba ?? "");
        string escaped = password.Replace(@"\", @"\\", StringComparison.Ordinal).Replace(":", @"\:", StringComparison.Ordinal);
        _ = Write(SuperuserPassword + ".pgpass", isNeeded ? $"*:*:*:postgres:{escaped}\n" : null);
    }

    /// <summary>Gives all values to the cluster that is about to take this one's place.</summary>
    public void CopyTo(SecretFolder other)
    {
        foreach (string file in Directory.Exists(Root) ? Directory.GetFiles(Root, "*", SearchOption.AllDirectories) : [])
        {
            _ = other.Write(Path.Combine(other.Root, Path.GetRelativePath(Root, file)), Read(file));
        }
    }

    /// <summary>Gives a copy of the database its superuser's password, where the commands could not log in without it.</summary>
    /// <param name="copy">Keeps a password that its own manifest has given.</param>
    /// <param name="password">Of a branch; null: the cluster's.</param>
    public void PassLoginTo(SecretFolder copy, string? password = null) =>
        _ = PassFile is not null && Read(copy.SuperuserPassword) is null or ""
            && copy.Write(copy.SuperuserPassword, password ?? Read(SuperuserPassword));

    /// <summary>Deletes the values that were stored for a cluster that was never made.</summary>
    public void DeleteIfOrphaned() => _ = Directory.Exists(Root) && !File.Exists(paths.Spec) ? Folders.Delete(Root) : null;

    [GeneratedRegex(@"\s(scram-sha-256|md5|password)\s")]
    private static partial Regex PasswordMethod();
}
