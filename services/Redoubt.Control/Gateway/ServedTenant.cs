using System.Text.Json.Serialization;

namespace Redoubt.Control.Gateway;

/// <summary>A cluster in a <see cref="TenantListAnswer"/>.</summary>
/// <param name="Volume">The gateway volume that is served; null: none.</param>
/// <param name="Hash">The hash of the cluster's last order.</param>
/// <param name="Problem">Why that order is not in force; null: it is.</param>
internal sealed record ServedTenant(string? Volume, string? Hash, string? Problem)
{
    /// <summary>The <see cref="ListedTenant.SleepId"/> of <see cref="Logins"/>.</summary>
    public string? Sleep { get; init; }

    /// <summary>How its roles log in, in a form that only gateways read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Logins { get; init; }
}
