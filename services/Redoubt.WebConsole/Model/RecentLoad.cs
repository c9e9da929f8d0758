using Redoubt.Control.Load;

namespace Redoubt.WebConsole.Model;

/// <summary>The load of the last minutes, or the sentence that says why it cannot be read. It has neither while it is awaited.</summary>
internal sealed record RecentLoad(LoadReport? Report = null, string? Problem = null);
