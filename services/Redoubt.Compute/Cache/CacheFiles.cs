using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// The state shared by all threads that put pages into the data directory. They use it only between <see cref="TryEnter"/> and
/// <see cref="Exit"/>, and never wait for storage in between, so that stopping PostgreSQL need not wait for storage either.
/// </summary>
/// <param name="page">The shared memory with the free space and the limits of dirty pages.</param>
internal sealed class CacheFiles(string root, PgVersion version, CachePage page, FileLocks locks, PageMap map)
{
    private int _users;
    private int _isClosed;

    public CachePage Page => page;

    public FileLocks Locks => locks;

    public PageMap Map => map;

    public string Root => root;

    public PgVersion Version => version;

    /// <summary>The relation files that are created at their first use; null if all files exist.</summary>
    public DeferredFiles? Deferred { get; init; }

    /// <summary>The LSNs of the records that a replica has skipped, by page; null on a server that skips no records.</summary>
    public IPageMarks? Marks { get; set; }

    public string NameOf(in RelFileLocator rel, uint segment) => RelPath.RelationFile(version, rel, Fork.Main, segment);

    /// <summary>Registers the calling thread as a user of the files. Returns false after <see cref="Close"/>.</summary>
    public bool TryEnter()
    {
        Interlocked.Increment(ref _users);
        if (Volatile.Read(ref _isClosed) == 0)
        {
            return true;
        }

        Exit();
        return false;
    }

    public void Exit() => Interlocked.Decrement(ref _users);

    /// <summary>Refuses new users and waits for the current ones. Afterwards no thread writes a file or reads the shared memory.</summary>
    public void Close()
    {
        Interlocked.Exchange(ref _isClosed, 1);
        while (Volatile.Read(ref _users) > 0)
        {
            Thread.Sleep(1);
        }
    }
}
