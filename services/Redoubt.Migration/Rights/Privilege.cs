namespace Redoubt.Migration.Rights;

/// <summary>One privilege in an access control list.</summary>
/// <param name="Type">Such as <c>SELECT</c>.</param>
/// <param name="Grantee">Empty: the owner.</param>
/// <param name="Grantor">Empty: the owner.</param>
/// <param name="IsOption">It is the right to grant that privilege.</param>
internal readonly record struct Privilege(string Type, string Grantee, string Grantor, bool IsOption)
{
    /// <summary>No role can have this name.</summary>
    public const string Public = "public";
}
