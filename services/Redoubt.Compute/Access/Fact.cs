namespace Redoubt.Compute.Access;

/// <summary>The key of one thing that a manifest or a Secret asks for. The constants are the kinds.</summary>
/// <param name="Part">The group of a membership, or the extension.</param>
internal sealed record Fact(string Kind, string Subject, string Part = "")
{
    /// <summary>The password of the <c>superuser</c> or the <c>app</c> role, whatever its name. Its value is a SCRAM verifier.</summary>
    public const string Account = "account";

    /// <summary>The password of a declared role. Its value is a SCRAM verifier.</summary>
    public const string Password = "password";

    /// <summary>Its value is <c>LOGIN</c> or <c>NOLOGIN</c>.</summary>
    public const string Role = "role";

    public const string Membership = "membership";

    /// <summary>Its value is the owner, or empty for any.</summary>
    public const string Database = "database";

    public const string Extension = "extension";

    /// <summary>Its value is the volume whose manifest last had the entry. Its part is that entry's kind.</summary>
    public const string Declarer = "declarer";
}
