namespace Redoubt.Control.Gateway;

/// <summary>The data by which a gateway authenticates a role.</summary>
/// <param name="CanLogIn">False: it does not exist, or has <c>NOLOGIN</c>.</param>
/// <param name="Verifier"><c>pg_authid.rolpassword</c> if that is a SCRAM verifier and has not expired; otherwise null.</param>
/// <param name="Rules">The TCP lines of the pg_hba.conf in force whose user column matches the role, in their order.</param>
public sealed record RoleLogin(string Name, bool CanLogIn, string? Verifier, IReadOnlyList<HbaRule> Rules)
{
    /// <summary>Whether its password is stored as an MD5 hash and has not expired. Only PostgreSQL can check such a password.</summary>
    public bool HasMd5Password { get; init; }

    /// <summary>When the password expires; null: never.</summary>
    public DateTimeOffset? ValidUntil { get; init; }
}
