using System.Text.Json.Serialization;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Snapshots;

/// <summary>An LSN at which pages stay readable, as one segment has persisted it. Immutable.</summary>
internal sealed record SnapshotPin
{
    /// <summary>Begins the name of a branch's pin. No snapshot's name has a colon.</summary>
    public const string BranchPrefix = "branch:";

    /// <summary>Begins the name of a change stream's pin; its slot follows.</summary>
    public const string StreamPrefix = "stream:";

    /// <summary>The id of the pin with which a snapshot is rehearsed. No copy may keep that pin.</summary>
    public const string RehearsalId = "";

    /// <summary>The LSN of the entries of a branch from the archive and of its descendants. No page has a version there.</summary>
    public const ulong Nowhere = 1;

    /// <summary>What <see cref="NeededBy"/> says of the pin from which a base backup is written.</summary>
    public const string NeededByArchive = Protocol.ArchivePin.NeededBy;

    /// <summary>UUID; the pins of all groups and copies that are one snapshot have the same.</summary>
    public required string Id { get; init; }

    public required string Name { get; init; }

    /// <summary>Volume LSN.</summary>
    public required ulong At { get; init; }

    /// <summary>End of this group's last entry at or below it.</summary>
    public required ulong GroupEnd { get; init; }

    /// <summary>Start of the record that ends there; 0: not known.</summary>
    public ulong RecordStart { get; init; }

    public required long CreatedUnixMs { get; init; }

    /// <summary>What reads it, for people; empty: a snapshot that somebody asked for.</summary>
    public string NeededBy { get; init; } = "";

    /// <summary>The group's counters at exactly the LSN. The log that they are made from goes.</summary>
    public byte[] Control { get; init; } = [];

    /// <summary>When it was deleted; 0: it is in force. A deleted pin is remembered, so that a copy that was away does not bring it back.</summary>
    public long DeletedUnixMs { get; init; }

    /// <summary>This copy has every version that a read at the LSN needs. Never true again once it was false, but in another page store.</summary>
    public bool IsHeld { get => field || IsOverArchive(); init; }

    /// <summary>Null for a snapshot, and for a branch's pin that has come through a program without branches.</summary>
    [JsonIgnore]
    public BranchData? Branch { get; init; }

    public bool IsOfBranch() => Name.StartsWith(BranchPrefix, StringComparison.Ordinal);

    public bool IsOfStream() => Name.StartsWith(StreamPrefix, StringComparison.Ordinal);

    public bool IsInForce() => DeletedUnixMs == 0;

    /// <summary>In force at <see cref="Nowhere"/>: it needs nothing of this volume, so no copy lacks it.</summary>
    public bool IsOverArchive() => At == Nowhere && IsInForce();

    /// <summary>In force, and readable here.</summary>
    public bool Holds() => DeletedUnixMs == 0 && IsHeld && !IsOverArchive();

    /// <summary>In force, and a user's. The pin of a base backup, a stream or a history command can be taken anew.</summary>
    public bool HoldsData() => IsInForce() && !IsOfStream() && NeededBy != NeededByArchive && Id != RehearsalId
        && !(IsOfBranch() && Name == BranchPrefix + TemporaryBranch.NameOf(Id));

    public SnapshotPin Deleted(long unixMs) => this with { DeletedUnixMs = unixMs, IsHeld = false, Control = [], Branch = Branch?.Tombstone() };

    /// <summary>The branch data of a message, whichever field has it.</summary>
    public static PinBranch? BranchOf(Pin pin) => pin.ArchivedBranch ?? pin.NewerBranch ?? pin.Branch;

    public static SnapshotPin Of(Pin pin) => new()
    {
        Id = pin.Id,
        Name = pin.Name,
        At = pin.At,
        GroupEnd = pin.GroupEnd,
        RecordStart = pin.RecordStart,
        CreatedUnixMs = pin.CreatedUnixMs,
        NeededBy = pin.NeededBy,
        Control = pin.Control.ToByteArray(),
        DeletedUnixMs = pin.DeletedUnixMs,
        IsHeld = pin.Held,
        Branch = BranchOf(pin) is { } branch ? BranchData.Of(branch) : null,
    };

    public Pin ToMessage() => new()
    {
        Id = Id,
        Name = Name,
        At = At,
        GroupEnd = GroupEnd,
        RecordStart = RecordStart,
        CreatedUnixMs = CreatedUnixMs,
        NeededBy = NeededBy,
        Control = UnsafeByteOperations.UnsafeWrap(Control),
        DeletedUnixMs = DeletedUnixMs,
        Held = IsHeld,
        Branch = Branch is { PgVersion: null } && !IsOverArchive() ? Branch.ToMessage() : null,
        NewerBranch = Branch is { PgVersion: not null } && !IsOverArchive() ? Branch.ToMessage() : null,
        ArchivedBranch = IsOverArchive() ? Branch?.ToMessage() : null,
    };
}
