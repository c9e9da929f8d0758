namespace Redoubt.Control.Peers;

/// <summary>An order to a primary cluster to hand over to its peer.</summary>
/// <param name="Term">The term that the primary shall end.</param>
/// <param name="Request">Distinguishes the answer to this order from the answer to an earlier one.</param>
/// <param name="Force">The user accepts what needs consent.</param>
/// <param name="Streams">The names of the cluster's change streams; null: it has none.</param>
internal sealed record DemoteOrder(long Term, string Request, bool Force, string? Streams);
