namespace Redoubt;

/// <summary>The kind of a <see cref="CliException"/>. Scripts read these names in <c>-o json</c>, so none may change.</summary>
public enum FailureCode
{
    /// <summary>Any failure that has no code of its own.</summary>
    Failed,

    WrongUsage,

    /// <summary>The cluster, branch, snapshot, stream, import or pool does not exist.</summary>
    NotFound,

    /// <summary>The name is taken.</summary>
    AlreadyExists,

    /// <summary>The local cluster is stopped.</summary>
    NotRunning,

    /// <summary><c>--timeout</c> has passed.</summary>
    Timeout,

    /// <summary>A bug.</summary>
    Internal,
}
