using Redoubt.Control.Gateway;

namespace Redoubt.Compute.Gateways.Login;

/// <summary>A TCP line of pg_hba.conf. The members are those of <see cref="HbaRule"/>, with databases and users still as written.</summary>
internal sealed record HbaLine(
    string Type, IReadOnlyList<HbaToken> Databases, IReadOnlyList<HbaToken> Users, string Address, string Method, bool ClientCertificate)
{
    /// <summary>The line as it applies to a role (<c>check_role</c> and <c>check_db</c>, libpq/hba.c); null if it does not.</summary>
    /// <param name="role">Null for any name that is no role.</param>
    /// <param name="groups">The role itself and all that it is a member of; empty if it does not exist.</param>
    /// <param name="matches">For each regular expression, the names that match it.</param>
    public HbaRule? For(string? role, IEnumerable<string> groups, PatternMatches matches)
    {
        bool isForRole = Users.Any(user => user.Is("all") || (role is not null && (
            user.Group is { } group ? groups.Contains(group)
            : user.Pattern is { } pattern ? matches.Roles.Contains((pattern, role))
            : user.Text == role)));
        if (!isForRole)
        {
            return null;
        }

        var databases = Databases.Where(database => !database.Is("replication")).SelectMany(database =>
            database.Is("sameuser") ? (role is null ? [] : [role])
            : database.IsSameRole ? groups
            : database.Pattern is { } pattern ? matches.Databases[pattern]
            : [database.Text]);
        return new HbaRule(Type, Databases.Any(database => database.Is("all")) ? null : [.. databases.Distinct()], Address, Method)
        {
            Replication = Databases.Any(database => database.Is("replication")),
            ClientCertificate = ClientCertificate,
        };
    }
}
