namespace Redoubt.Protocol;

/// <summary>A branch that lives only while a history command reads it. No list, count or sweep of users' branches has it.</summary>
public static class TemporaryBranch
{
    /// <summary>Its <c>owner</c> in storage.</summary>
    public const string Owner = "history";

    /// <summary>Its name follows from its volume id, so its tombstone, which has no owner, is recognized too.</summary>
    public static string NameOf(string volume) => $"{Owner}-{volume.Replace("-", "", StringComparison.Ordinal)}";
}
