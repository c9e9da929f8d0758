using Redoubt.Control.Load;

namespace Redoubt.WebConsole.Model;

/// <summary>The load of the last minutes, or the sentence that says why it cannot be read. Both are null until the first answer.</summary>
internal sealed record RecentLoad(LoadReport? Report = null, string? Problem = null);
