namespace Redoubt.Orchestration.Storage;

/// <summary>One copy of a volume, as observed.</summary>
/// <param name="IsComplete">Every segment has the log up to the volume durable LSN.</param>
/// <param name="IsHydrating">A segment still copies pages from a restore's source.</param>
/// <param name="LacksBranches">A new disk joins the branches after the cluster; until then they have one copy less.</param>
internal sealed record CopyView(string Name, bool Serves, bool IsComplete, bool IsHydrating = false, bool LacksBranches = false);
