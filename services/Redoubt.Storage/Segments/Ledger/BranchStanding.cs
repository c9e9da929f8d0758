using System.Text.Json.Serialization;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>
/// What a disk must remember of one group of a branch even if the branch's folder is lost. It is kept in the root's segment file, and
/// so lasts exactly as long as the disk id.
/// </summary>
internal sealed record BranchStanding
{
    /// <summary>The value for a branch for which nothing is recorded.</summary>
    public static readonly BranchStanding None = new();

    /// <summary>The id in the branch's segment file. Null: it has no folder, and has promised nothing since it last lost one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Folder { get; init; }

    /// <summary>The generation under which it last joined; 0: it never had to.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong JoinedUnder { get; init; }

    /// <summary>The first generation under which a lost folder has not voted; 0: none was lost.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong RejoinsFrom { get; init; }

    /// <summary>The generation that a disk with these standings needs to join all its branches.</summary>
    public static ulong WantedGeneration(Dictionary<string, BranchStanding>? standings) =>
        standings is { Count: > 0 } ? standings.Values.Max(s => s.RejoinsFrom) : 0;

    /// <summary>The folder is gone. A writer may still count its votes until it hears of a newer generation.</summary>
    public BranchStanding Lost(RootSeat root) => this with { Folder = null, RejoinsFrom = root.Generation + 1 };
}
