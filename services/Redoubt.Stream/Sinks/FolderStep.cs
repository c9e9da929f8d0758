namespace Redoubt.Streaming.Sinks;

/// <summary>The points between which a crash leaves a folder in different states.</summary>
internal enum FolderStep
{
    /// <summary>Some lines are written, perhaps half of one.</summary>
    LinesWritten,

    /// <summary>All lines are durable.</summary>
    LinesDurable,

    /// <summary>A new state file is durable under its temporary name.</summary>
    StateStaged,

    /// <summary>The commit is durable.</summary>
    StateDurable,

    /// <summary>A new file has got its name.</summary>
    FileNamed,
}
