namespace Redoubt.Compute.Primary;

/// <summary>The order in which a run releases its resources. It is not the reverse of the order in which it acquires them.</summary>
internal enum TeardownStep
{
    Login,
    Gateways,
    Sampler,
    IdleWatch,
    BackgroundTasks,
    ReplicasFeedback,
    EarlierLog,

    /// <summary>Kills PostgreSQL. Its WAL is shipped and its pages are served until it has exited.</summary>
    Postgres,
    Administration,
    Warming,
    LogFollower,
    Cache,
    PageServer,
    PageSource,
    PromotedConnections,
    Writer,

    /// <summary>Follows the writer, whose threads release flushes and renew the lease in that page.</summary>
    LogPage,
    LeftPages,
    ChangedPages,
}
