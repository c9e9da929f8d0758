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
        if (!Users.Any(user => user.Is("all") || (role is not null && MatchesRole(user, role))))
        {
            return null;
        }

        var databases = Databases.Where(database => !database.Is("replication")).SelectMany(DatabasesOf);
        return new HbaRule(Type, Databases.Any(database => database.Is("all")) ? null : [.. databases.Distinct()], Address, Method)
        {
            Replication = Databases.Any(database => database.Is("replication")),
            ClientCertificate = ClientCertificate,
        };

        bool MatchesRole(HbaToken user, string name) => user switch
        {
            { Group: { } group } => groups.Contains(group),
            { Pattern: { } pattern } => matches.Roles.Contains((pattern, name)),
            _ => user.Text == name,
        };

        IEnumerable<string> DatabasesOf(HbaToken database) => database switch
        {
            _ when database.Is("sameuser") => role is null ? [] : [role],
            { IsSameRole: true } => groups,
            { Pattern: { } pattern } => matches.Databases[pattern],
            _ => [database.Text],
        };
    }
}
