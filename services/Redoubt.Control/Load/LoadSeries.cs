namespace Redoubt.Control.Load;

/// <summary>One band of the chart.</summary>
/// <param name="Name">A wait's plain name, a statement, a role or an application.</param>
/// <param name="Average">Average active sessions over the range.</param>
/// <param name="Values">Average active sessions at each point; null where nothing was sampled.</param>
/// <param name="IsOther">It is the sum of all that have no series of their own.</param>
public sealed record LoadSeries(string Name, double Average, IReadOnlyList<double?> Values, bool IsOther = false);
