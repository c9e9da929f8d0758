using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>Turns the Secrets in a manifest's file into the password files of the superuser, the owner and the declared roles.</summary>
/// <param name="find">Finds a Secret of the file by its name, and counts it as used.</param>
internal sealed class DesiredPasswords(Manifest manifest, ClusterPaths paths, string cluster, Func<string, ManifestSecret?> find)
{
    private readonly SecretFolder _folder = new(paths);

    /// <summary>The contents of the files to write, by their paths. Null deletes a file.</summary>
    public Dictionary<string, string?> Files { get; } = [];

    public List<string> Notices { get; } = [];

    /// <summary>The roles with a password file of their own. The owner has the application's.</summary>
    private IEnumerable<RoleSpec> Roles => (manifest.Spec.Roles ?? []).Where(role => role.Name != manifest.Spec.Database.Owner);

    /// <exception cref="CliException">A field names a Secret or a key that is missing.</exception>
    public void Take()
    {
        TakeAccount("spec.superuserSecret", manifest.Spec.SuperuserSecret, "-superuser", _folder.SuperuserPassword);
        TakeAccount("spec.database.passwordSecret", manifest.Spec.Database.PasswordSecret, "-app", _folder.AppPassword);
        TakeRolesSecret();
        foreach (var role in Roles)
        {
            TakeRole(role);
        }

        if (manifest.Spec.Roles?.Any(role => role.ConnectionSecret is not null) == true)
        {
            Notices.Add("spec.roles: a local cluster writes no connectionSecret; ./redoubt uri --user ROLE prints the role's URI.");
        }
    }

    /// <summary>With <c>--name</c>, the Secrets may have the cluster's name or the manifest's.</summary>
    private ManifestSecret? Own(string suffix) => find(cluster + suffix) ?? find(manifest.Cluster.Metadata.Name + suffix);

    private string FileOf(RoleSpec role) => Path.Combine(_folder.RolePasswords, RolePasswordFile.NameOf(role.Name));

    private void TakeAccount(string path, PasswordSecretSpec? source, string suffix, string file)
    {
        if (source is not null)
        {
            Files[file] = Named(path, source);
        }
        else if (Own(suffix) is { } secret)
        {
            if (secret.Keys.Contains("password"))
            {
                Files[file] = secret.Required("password");
            }
            else
            {
                Notices.Add($"The Secret {secret.Name} is not applied: it has no key password.");
            }
        }
    }

    private void TakeRolesSecret()
    {
        if (Own("-roles") is not { } secret)
        {
            return;
        }

        foreach (string key in secret.Keys)
        {
            string name = RolePasswordFile.RoleOf(key);
            if (Roles.FirstOrDefault(role => role.Name == name && role.HasPassword() && role.PasswordSecret is null) is { } declared)
            {
                Files[FileOf(declared)] = secret.Required(key);
            }
            else
            {
                // The key is not shown, because it may be the rest of a password that an unquoted comma has split in a flow mapping.
                Notices.Add($"A key of the Secret {secret.Name} is not applied: "
                    + "each must name a login role of spec.roles other than the owner, without passwordSecret or disablePassword.");
            }
        }
    }

    private void TakeRole(RoleSpec role)
    {
        string file = FileOf(role);
        if (role.Ensure == Presence.Absent || role.DisablePassword == true)
        {
            Files[file] = null;
        }
        else if (role.PasswordSecret is { } source)
        {
            Files[file] = Named("spec.roles", source);
        }
        else if (role is { Login: true, ConnectionSecret: not null } && !Files.ContainsKey(file) && !File.Exists(file))
        {
            // Only a role that asks for a URI gets one. Another may have got its password by SQL.
            Files[file] = ClusterLogins.NewPassword();
        }
    }

    /// <summary>The password that a field names: from the file, or else as an earlier file has given it.</summary>
    private string Named(string path, PasswordSecretSpec source)
    {
        // A key may be any text, so it is encoded like a role's name.
        string stored = Path.Combine(_folder.Of(source.Name), RolePasswordFile.NameOf(source.Key));
        if (find(source.Name) is { } secret)
        {
            string password = secret.Required(source.Key);
            Files[stored] = password;
            return password;
        }

        string missing = $"{path}: the Secret {ManifestNode.Show(source.Name)} is not in {manifest.File}";
        if (!File.Exists(paths.Spec) || SecretFolder.Read(stored) is not { } known)
        {
            throw manifest.Refusal(path, $"{missing}; add it there as another document, with the key {ManifestNode.Show(source.Key)}");
        }

        Notices.Add($"{missing}, so its stored values stay in use.");
        return known;
    }
}
