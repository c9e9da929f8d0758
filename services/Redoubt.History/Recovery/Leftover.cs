namespace Redoubt.History.Recovery;

/// <summary>An object of the past state that the live database does not get.</summary>
/// <param name="Name">Its kind and name, such as <c>view public.open_orders</c>.</param>
/// <param name="Sql">The statements that create it; null if there are none.</param>
/// <param name="Reason">Why it was left out; null if it was not tried.</param>
internal sealed record Leftover(string Name, string? Sql, string? Reason = null);
