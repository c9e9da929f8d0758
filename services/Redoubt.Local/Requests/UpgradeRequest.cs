namespace Redoubt.Local.Requests;

/// <summary>What the command line asks the supervisor to do about a major upgrade.</summary>
internal sealed record UpgradeRequest(UpgradeVerb Verb)
{
    /// <summary>The new major version.</summary>
    public int Postgres { get; init; }

    /// <summary>Folder with its programs.</summary>
    public string? Bin { get; init; }

    /// <summary>Only this branch is made and upgraded; null: the cluster is upgraded.</summary>
    public string? Branch { get; init; }

    /// <summary>The user consents to all findings.</summary>
    public bool Force { get; init; }

    /// <summary>How many lines the command has already.</summary>
    public int Seen { get; init; }
}
