namespace Redoubt.Compute.Tests.Traces;

/// <summary>A span as a collector has received it. IDs are hexadecimal, and <see cref="Parent"/> is empty for a root.</summary>
internal sealed record ExportedSpan(
    string Instance, string Name, string Trace, string Id, string Parent, long Xid, ulong StartNs, ulong EndNs, List<string> Links);
