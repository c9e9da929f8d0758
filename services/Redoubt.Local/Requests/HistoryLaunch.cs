namespace Redoubt.Local.Requests;

/// <summary>How a command line starts <c>Redoubt.Compute history</c> for a running cluster.</summary>
/// <param name="Program">The one that the cluster's computes run.</param>
/// <param name="Environment">All variables but the scratch folder.</param>
internal sealed record HistoryLaunch(string Program, IReadOnlyDictionary<string, string> Environment);
