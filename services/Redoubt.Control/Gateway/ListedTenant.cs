namespace Redoubt.Control.Gateway;

/// <summary>A cluster in a <see cref="TenantList"/>.</summary>
/// <param name="Name"><c>NAMESPACE/NAME</c>.</param>
/// <param name="Volume">Its gateway volume. Another one ends its sessions.</param>
/// <param name="Hash">Identifies its order; null: the gateway keeps the one that it has.</param>
internal sealed record ListedTenant(string Name, string Volume, string? Hash)
{
    /// <summary>Null when the gateway has answered with <see cref="Hash"/>, or gets it with a later list.</summary>
    public GatewayOrder? Order { get; init; }

    /// <summary>Asks for the logins of the sleep with this <see cref="SleepId"/>.</summary>
    public string? WantedLogins { get; init; }

    /// <summary>Identifies one sleep of a cluster, because every wake begins an epoch.</summary>
    public static string SleepId(string agent, long epoch) => FormattableString.Invariant($"{agent} {epoch}");
}
