using System.Text.Json;

namespace Redoubt.Control.Peers;

/// <summary>The peer settings and orders that agents get. An order names the term that it ends, so it runs at most once.</summary>
/// <param name="Url">The URL of the peer's archive; null: there is no peer.</param>
/// <param name="KeyFile">Null: that archive is not encrypted.</param>
/// <param name="Known">The newest record that an agent has reported. It survives a rollback of the disks.</param>
internal sealed record PeerSettings(string? Url = null, string? KeyFile = null, TermRecord? Known = null)
{
    public DemoteOrder? Demote { get; init; }

    /// <summary>The term that a standby shall end without its primary.</summary>
    public long? Promote { get; init; }

    /// <summary>The promotion does not wait until the standby has all of the archive.</summary>
    public bool PromotesNow { get; init; }

    public string ToJson() => JsonSerializer.Serialize(this, PeerJson.Default.PeerSettings);
}
