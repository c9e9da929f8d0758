using System.Globalization;
using System.Text.Json.Serialization;
using Redoubt.Control.Values;

namespace Redoubt.Control.Resources;

/// <summary>The pools of all gateways of a cluster: <c>status.gateway.pooling</c>, and <c>pooling</c> of <c>status -o json</c>.</summary>
public sealed record PoolingStatus
{
    /// <summary>The most backends that the sessions of one database and role share at one gateway.</summary>
    [JsonPropertyName("size")] public int Size { get; init; }

    /// <summary>Sessions that wait for a backend.</summary>
    [JsonPropertyName("waiting")] public int Waiting { get; init; }

    /// <summary>Sessions that keep a backend to themselves.</summary>
    [JsonPropertyName("pinned")] public int Pinned { get; init; }

    /// <summary>Summed over the gateways. Those with the most waiting sessions first, then the largest.</summary>
    [JsonPropertyName("pools")] public IReadOnlyList<PoolReport>? Pools { get; init; }

    /// <summary>The sessions that have been pinned the longest.</summary>
    [JsonPropertyName("pinnedSessions")] public IReadOnlyList<PinnedSession>? PinnedSessions { get; init; }

    /// <summary>The totals as one line of text.</summary>
    public string Summary() => string.Create(
        CultureInfo.InvariantCulture,
        $"Pooling: size {Size} for each database and role; {Waiting} waiting, {Pinned} pinned");

    /// <summary>The tables for people that have rows, each with its heading first. Control characters are escaped.</summary>
    public IEnumerable<string[][]> Tables()
    {
        if (Pools is [_, ..])
        {
            yield return
            [
                ["database", "role", "sessions", "backends", "busy", "waiting", "longest wait ms", "pinned"],
                .. Pools.Select(pool => new[]
                {
                    Place(pool.Branch, pool.Database), Shown(pool.Role), Number(pool.Sessions), Number(pool.Backends), Number(pool.Busy),
                    Number(pool.Waiting), Number(pool.LongestWaitMs), Number(pool.Pinned),
                }),
            ];
        }

        if (PinnedSessions is [_, ..])
        {
            yield return
            [
                ["pid", "database", "role", "application", "since", "pinned because"],
                .. PinnedSessions.Select(session => new[]
                {
                    Number(session.ProcessId), Place(session.Branch, session.Database), Shown(session.Role), Shown(session.Application),
                    session.Since.ToUniversalTime().ToString("u", CultureInfo.InvariantCulture), Shown(session.Reason),
                }),
            ];
        }
    }

    private static string Place(string? branch, string? database) => Shown(branch is null ? database : $"{database} (branch {branch})");

    private static string Shown(string? text) => UserText.Escape(text ?? "");

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);
}
