namespace Redoubt.Local.Requests;

/// <summary>How a command line starts a sub-command of the storage program beside one copy of a running cluster.</summary>
/// <param name="Program">The one that the copy runs.</param>
internal sealed record StorageLaunch(string Program, IReadOnlyDictionary<string, string> Environment);
