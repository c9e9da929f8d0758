namespace Redoubt.Load.Samples;

/// <summary>Gives PostgreSQL's wait events the names that the load history shows.</summary>
public static class WaitNames
{
    /// <summary>No wait event: the session runs, or waits for a CPU.</summary>
    public const string Cpu = "CPU";

    /// <summary>WAL is on its way to a write quorum.</summary>
    public const string Quorum = "Quorum";

    /// <summary>A page is not in the local cache.</summary>
    public const string Pages = "Pages from storage";

    /// <summary>The event that pgshim reports while it reads a hole (activity.c).</summary>
    public const string PagesEvent = "PagesFromStorage";

    /// <param name="type"><c>wait_event_type</c>.</param>
    /// <param name="name"><c>wait_event</c>.</param>
    /// <param name="readsAreRemote">Most reads under way go to storage, so whoever waits for another's read waits for storage.</param>
    public static string Of(string? type, string? name, bool readsAreRemote) => (type, name) switch
    {
        (null, _) => Cpu,
        ("IO", "WalSync") or ("LWLock", "WALWrite") or ("Timeout", "CommitDelay") => Quorum,
        ("Extension", PagesEvent) => Pages,
        ("IO", "AioIoCompletion") or ("IPC", "BufferIo") when readsAreRemote => Pages,
        _ => $"{type}:{name}",
    };
}
