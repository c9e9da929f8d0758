namespace Redoubt.Control.Peers;

/// <param name="Term">The one that the primary shall end.</param>
/// <param name="Request">Tells the answer to this order from that to an earlier one.</param>
/// <param name="Force">The user accepts what needs consent.</param>
/// <param name="Streams">The names of the cluster's change streams; null: it has none.</param>
internal sealed record DemoteOrder(long Term, string Request, bool Force, string? Streams);
