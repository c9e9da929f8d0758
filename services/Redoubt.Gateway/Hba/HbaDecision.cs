using Redoubt.Control.Gateway;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Hba;

/// <summary>What pg_hba.conf demands of a client.</summary>
internal sealed record HbaDecision(LoginMethod Method, HbaRule Rule)
{
    /// <summary>Whether the rule asks for the password in <c>pg_authid</c>.</summary>
    public bool ChecksRolePassword => IsRolePassword(Rule);

    /// <summary>Chooses the login method that satisfies every rule that may apply.</summary>
    /// <param name="candidates">From <see cref="HbaMatcher"/>.</param>
    /// <exception cref="RefusedException">A rule rejects it, none admits it, or the gateway cannot do what a rule demands.</exception>
    public static HbaDecision Of(IReadOnlyList<HbaRule?> candidates, RoleLogin login, HbaRequest request)
    {
        if (candidates.All(rule => rule is null or { Method: "reject" }))
        {
            string connection = request.Database is null ? "replication connection" : "connection";
            string start = candidates[^1] switch
            {
                not null => $"pg_hba.conf rejects {connection} for",
                null when request.Database is null => $"no pg_hba.conf entry for {connection} from",
                null => "no pg_hba.conf entry for",
            };
            throw Refuse($"{start} host \"{request.Address}\", user \"{login.Name}\", "
                + (request.Database is null ? "" : $"database \"{request.Database}\", ")
                + (request.Tls ? "SSL encryption" : "no encryption"));
        }

        if (!candidates.Any(rule => rule is null or { Method: "reject" }))
        {
            var demands = candidates.Select(rule => new HbaDecision(MethodOf(rule!, login), rule!)).ToList();
            var strictest = demands.MaxBy(demand => demand.Method)!;

            // Two relayed rules may ask different directories, and the gateway can satisfy only one.
            if (strictest.Method != LoginMethod.Relayed || demands.Count(demand => demand.Method != LoginMethod.Trust) == 1)
            {
                return strictest;
            }
        }

        throw Refuse($"the gateway cannot tell whether host \"{request.Address}\" matches \"{candidates[0]!.Address}\" in pg_hba.conf; "
            + "write that address in CIDR notation");
    }

    /// <summary>
    /// Whether PostgreSQL, when it applies another rule to the gateway's connection, checks the same secret as this rule.
    /// </summary>
    public bool IsCheckedBy(HbaRule? other) => ReferenceEquals(other, Rule) || (ChecksRolePassword && IsRolePassword(other));

    private static bool IsRolePassword(HbaRule? rule) => rule?.Method is "password" or "md5" or "scram-sha-256";

    private static LoginMethod MethodOf(HbaRule rule, RoleLogin login) => rule switch
    {
        { ClientCertificate: true } => throw Unsupported("a client certificate"),
        { Method: "trust" } => LoginMethod.Trust,
        { Method: "scram-sha-256" } => LoginMethod.Scram,

        // Relaying wakes the database, so a role that no password can admit gets an exchange that fails here.
        { Method: "md5" } => login is { CanLogIn: true, HasMd5Password: true } && !(login.ValidUntil < DateTimeOffset.UtcNow)
            ? LoginMethod.Relayed
            : LoginMethod.Scram,

        // For "password" PostgreSQL wants the password itself, which SCRAM would not give the gateway.
        { Method: "password" or "ldap" or "pam" or "radius" or "bsd" } => LoginMethod.Relayed,
        _ => throw Unsupported($"{rule.Method} authentication"),
    };

    private static RefusedException Unsupported(string demand) => Refuse(
        $"pg_hba.conf demands {demand}, which the gateway cannot pass on; connect to the primary's own address (the -rw Service)");

    private static RefusedException Refuse(string message) => new(SqlStates.InvalidAuthorization, message);
}
