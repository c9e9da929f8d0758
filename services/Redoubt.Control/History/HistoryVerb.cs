namespace Redoubt.Control.History;

/// <summary>The commands that read a cluster's history.</summary>
public enum HistoryVerb
{
    /// <summary><c>history</c>.</summary>
    List,

    /// <summary><c>recover table</c>.</summary>
    Recover,

    Diff,

    Undo,
}
