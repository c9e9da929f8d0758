namespace Redoubt.Protocol;

/// <summary>A branch that exists only while a history command reads it. Lists, counts and sweeps of users' branches omit it.</summary>
public static class TemporaryBranch
{
    /// <summary>Its <c>owner</c> in storage.</summary>
    public const string Owner = "history";

    /// <summary>Its name follows from its volume id, so its tombstone, which has no owner, is recognized too.</summary>
    public static string NameOf(string volume) => $"{Owner}-{volume.Replace("-", "", StringComparison.Ordinal)}";
}
