using System.Text.Json.Serialization;
using Redoubt.Processes;

namespace Redoubt.Control.Peers;

/// <summary>A cluster's part in a pair of peers, as its agent, its resource and <c>status</c> show it.</summary>
/// <param name="Role">One of <see cref="PeerRoles"/>.</param>
/// <param name="Term">See <see cref="TermRecord.Term"/>.</param>
public sealed record PeerStatus(
    [property: JsonPropertyName("role")] string Role,
    [property: JsonPropertyName("term")] long Term)
{
    /// <summary>The newest term record that names the cluster's volume.</summary>
    [JsonPropertyName("record")] public TermRecord? Record { get; init; }

    /// <summary>The role that the peer has last written to its archive.</summary>
    [JsonPropertyName("peerRole")] public string? PeerRole { get; init; }

    /// <summary>How far the standby cluster is behind the primary cluster.</summary>
    [JsonPropertyName("lagSeconds")] public long? LagSeconds { get; init; }

    /// <summary>The loss of the primary's region would lose at most the commits of this many seconds, if its archive survives.</summary>
    [JsonPropertyName("atRiskSeconds")] public long? AtRiskSeconds { get; init; }

    /// <summary>Whether the cluster's own archive has <see cref="Record"/>.</summary>
    [JsonPropertyName("recordArchived")] public bool? RecordArchived { get; init; }

    /// <summary>For a diverged cluster, how many of its commits its promoted peer lacks; null: they cannot be counted.</summary>
    [JsonPropertyName("unarrivedCommits")] public long? UnarrivedCommits { get; init; }

    /// <summary>Why the pair does not work; null if it does.</summary>
    [JsonPropertyName("problem")] public string? Problem { get; init; }

    /// <summary>Why the request to demote this cluster was refused.</summary>
    [JsonPropertyName("refusal")] public string? Refusal { get; init; }

    /// <summary>The request that <see cref="Refusal"/> answers.</summary>
    [JsonPropertyName("refusedRequest")] public string? RefusedRequest { get; init; }

    /// <summary>The status of a new volume that takes a diverged one's place.</summary>
    internal PeerStatus Rejoined(string diverged, string volume) =>
        new(PeerRoles.Standby, Term) { Record = new TermRecord(Term, Record!.PeerOf(diverged), [volume]) };

    /// <summary>Whether the handover that ends a term is in the archive.</summary>
    internal bool HasHandedOver(long term) => Term > term && (RecordArchived == true || Term > term + 1);

    /// <summary>Whether a request to demote is decided: the cluster has handed over, has refused the request, or has diverged.</summary>
    internal bool Answers(long term, string request) => HasHandedOver(term) || RefusedRequest == request || Role == PeerRoles.Diverged;

    internal string DescribeDemotion(string name, long term) => HasHandedOver(term)
        ? $"{name} is demoted at {Record!.Lsn}; its peer takes over from there" : $"{name} is not demoted: {Refusal ?? Describe()}.";

    internal string DescribeUnarrived() => UnarrivedCommits is { } count
        ? $"{Plural.Of(count, "commit")} never arrived there" : "an unknown number of commits never arrived there";

    internal string Describe()
    {
        string?[] facts =
        [
            $"{Role} in term {Term}",
            Role == PeerRoles.Diverged ? $"its peer was promoted, and {DescribeUnarrived()}" : null,
            LagSeconds is { } lag ? $"the standby is {lag} s behind" : null,
            AtRiskSeconds is { } risk ? $"a disaster would lose {(risk == 0 ? "nothing" : $"up to {risk} s of commits")}" : null,
            Problem,
        ];
        return string.Join("; ", facts.OfType<string>());
    }
}
