using System.Globalization;

namespace Redoubt.Protocol;

/// <summary>
/// Who opens a volume, as segments store it with the epoch: <c>NAME</c>, or <c>NAME#TURN@CLUSTER</c> under the operator, which numbers
/// the primaries of a cluster. A writer that finds a later turn there has been replaced, and opens no epoch.
/// </summary>
/// <param name="Turn">Its number among the primaries of the cluster; 0: it has none.</param>
/// <param name="Cluster">UID of the cluster. A cluster that takes up retained volumes counts from 1 again.</param>
public sealed record WriterId(string Name, long Turn = 0, string Cluster = "")
{
    private const string FollowerPrefix = "follower:";

    /// <summary>It copies another cluster's WAL, so the volume may lack commits that were acknowledged.</summary>
    public bool IsFollower { get; init; }

    /// <summary>Reads what <see cref="ToString"/> wrote; any other text is a name.</summary>
    public static WriterId Parse(string text) => text.Split('#', '@') switch
    {
        _ when text.StartsWith(FollowerPrefix, StringComparison.Ordinal) => Parse(text[FollowerPrefix.Length..]) with { IsFollower = true },
        [var name, var turn, var cluster] when long.TryParse(turn, NumberStyles.None, CultureInfo.InvariantCulture, out long number) =>
            new WriterId(name, number, cluster),
        _ => new WriterId(text),
    };

    /// <summary>Whether the other is a later primary of the same cluster.</summary>
    public bool IsReplacedBy(WriterId other) => Turn > 0 && other.Turn > Turn && other.Cluster == Cluster && other.Name != Name;

    public override string ToString() =>
        (IsFollower ? FollowerPrefix : "") + (Turn > 0 ? string.Create(CultureInfo.InvariantCulture, $"{Name}#{Turn}@{Cluster}") : Name);
}
