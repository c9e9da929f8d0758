namespace Redoubt.Protocol;

/// <summary>A branch that lives only while a history command reads it. No list, count or sweep of users' branches has it.</summary>
public static class TemporaryBranch
{
    /// <summary>Its <c>owner</c> in storage.</summary>
    public const string Owner = "history";
}
