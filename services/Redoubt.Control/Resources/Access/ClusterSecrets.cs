namespace Redoubt.Control.Resources;

/// <summary>
/// Names the Secrets in which the operator keeps a cluster's passwords. If the user's own Secret with that password has the usual name,
/// the operator's gets a suffix.
/// </summary>
internal static class ClusterSecrets
{
    private const string Suffix = "-redoubt";

    public static string AppSecret(this DatabaseCluster cluster) => NameOf(cluster, "app", [cluster.Spec.Database.PasswordSecret]);

    public static string SuperuserSecret(this DatabaseCluster cluster) => NameOf(cluster, "superuser", [cluster.Spec.SuperuserSecret]);

    public static string RolesSecret(this DatabaseCluster cluster) =>
        NameOf(cluster, "roles", (cluster.Spec.Roles ?? []).Select(role => role.PasswordSecret));

    /// <summary>The names of the user's own Secrets that hold passwords.</summary>
    public static IEnumerable<string> PasswordSecrets(this DatabaseClusterSpec spec) => (spec.Roles ?? [])
        .Select(role => role.PasswordSecret).Append(spec.Database.PasswordSecret).Append(spec.SuperuserSecret)
        .OfType<PasswordSecretSpec>().Select(secret => secret.Name).Distinct();

    /// <summary>The name that one of these Secrets has had if the spec has just changed whether it needs the suffix.</summary>
    public static string OtherName(string name) => name.EndsWith(Suffix, StringComparison.Ordinal) ? name[..^Suffix.Length] : name + Suffix;

    private static string NameOf(DatabaseCluster cluster, string kind, IEnumerable<PasswordSecretSpec?> own)
    {
        string usual = $"{cluster.Metadata.Name}-{kind}";
        return own.Any(secret => secret?.Name == usual) ? usual + Suffix : usual;
    }
}
