using Redoubt.Control.Resources;

namespace Redoubt.Control.Gateway;

/// <summary>The fields of a <see cref="GatewaySpec"/> as the gateways' own types.</summary>
public static class GatewaySpecExtensions
{
    public static GatewayReads ReadsInForce(this GatewaySpec spec) =>
        spec.Reads is null ? GatewayReads.Primary : Enum.Parse<GatewayReads>(spec.Reads);
}
