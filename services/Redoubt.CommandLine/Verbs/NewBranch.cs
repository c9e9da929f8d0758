namespace Redoubt.CommandLine.Verbs;

/// <summary>What <c>branch create</c> asks for. Null is the platform's default, and a duration of zero is "never".</summary>
/// <param name="At">A time, an LSN or a snapshot's name. Only the platform knows which snapshots there are.</param>
/// <param name="MaxSize">As written: Kubernetes has decimal units too.</param>
internal sealed record NewBranch(
    string Name, string? Parent, string? At, TimeSpan? Expires, string? MaxSize, TimeSpan? SleepAfter, string? Script,
    string? ScriptDatabase, bool Backup);
