using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>How a volume's membership stands after a round of the issuer.</summary>
/// <param name="Configuration">The record; null: there is none yet.</param>
/// <param name="Members">By copy: its wanted process answered and is the member, and a write quorum has stored that.</param>
/// <param name="IsSettled">All that were asked are members and have the record: nothing changes until a process starts.</param>
public sealed record IssuerRound(VolumeConfiguration? Configuration, IReadOnlyList<bool> Members, bool IsSettled);
