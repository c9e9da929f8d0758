namespace Redoubt.Tools.Bench.Sizes;

/// <summary>One measurement at one size.</summary>
internal sealed record Figure(string Name, string Unit, double Value);
