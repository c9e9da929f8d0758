using System.Text.Json.Serialization;

namespace Redoubt.Storage.Upgrades;

/// <summary>The segment file of release 0a67590. Do not change this type: it describes files that exist on disks.</summary>
internal record SegmentFormat2(
    string Volume,
    int Group,
    int PgVersion,
    int Copies,
    int WriteQuorum,
    int ReadQuorum,
    int Groups,
    ulong Epoch,
    string Writer,
    IReadOnlyList<SegmentFormat2.Truncation> Truncations,
    ulong BaseEnd,
    ulong BaseStart,
    bool Joined,
    ulong JoinTarget,
    ulong Horizon,
    int StoreGeneration)
{
    internal sealed record Truncation(ulong Epoch, ulong Above, ulong GroupEnd);
}

/// <summary>The segment file of release 33c64ee, for a copy that has heard no VDL and knows no pins and no successors. Frozen.</summary>
internal sealed record SegmentFormat5 : SegmentFormat2
{
    public SegmentFormat5(SegmentFormat2 older)
        : base(older)
    {
    }

    public bool PinsLearned { get; }

    public ulong Vdl { get; }

    public ulong GroupVdl { get; }

    public string Quarantine { get; } = "";

    public IReadOnlyList<string> Members { get; } = [];

    public string PlaceId { get; } = "";

    public bool TookOver { get; }

    public IReadOnlyList<string> Pins { get; } = [];
}

/// <summary>Strict, because the CRC does not cover the header: a later format whose number is corrupted to 2 must lose no member.</summary>
[JsonSerializable(typeof(SegmentFormat2))]
[JsonSerializable(typeof(SegmentFormat5))]
[JsonSourceGenerationOptions(
    WriteIndented = true,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    RespectRequiredConstructorParameters = true,
    RespectNullableAnnotations = true)]
internal sealed partial class UpgradeJson : JsonSerializerContext;
