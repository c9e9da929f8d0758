using System.Text.Json.Serialization;

namespace Redoubt.Control.Gateway;

/// <summary>Which reads the gateways may send to replicas.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<GatewayReads>))]
public enum GatewayReads
{
    /// <summary>None.</summary>
    Primary,

    /// <summary>Transactions that begin as read-only.</summary>
    ReadOnly,

    /// <summary>Read-only transactions, and single statements that only read.</summary>
    Auto,
}
