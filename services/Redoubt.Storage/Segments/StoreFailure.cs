using Redoubt.Storage.Disks;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Segments;

/// <summary>
/// A page store whose flush or merge failed takes no writes any more. RocksDB gets over a full disk by itself, and over nothing else: such a store is
/// opened again once its folder can be written. Thread-safe.
/// </summary>
/// <param name="folder">The segment's.</param>
internal sealed class StoreFailure(string folder)
{
    /// <summary>RocksDB looks for room every five seconds.</summary>
    private const int ByItselfMs = 7_000;

    private const int LookEveryMs = 500;
    private readonly Lock _gate = new();
    private bool _failed;
    private bool _byItself;
    private long _writableSince;
    private long _lookAt;

    /// <summary>True when the store is to be opened again now.</summary>
    public bool IsDue
    {
        get
        {
            lock (_gate)
            {
                long now = Environment.TickCount64;
                if (!_failed || now < _lookAt)
                {
                    return false;
                }

                _lookAt = now + LookEveryMs;
                if (!DiskSpace.CanWrite(folder))
                {
                    _writableSince = 0;
                    return false;
                }

                _writableSince = _writableSince == 0 ? now : _writableSince;
                return !_byItself || now - _writableSince >= ByItselfMs;
            }
        }
    }

    /// <summary>A write, flush or merge failed; what is corrupt is not opened again but copied from a peer.</summary>
    public void Failed(Exception error)
    {
        if (error is not RocksDbException { IsCorruption: false, IsWithheld: false } failure)
        {
            return;
        }

        lock (_gate)
        {
            _failed = true;
            _byItself = failure.IsNoSpace;
        }
    }

    /// <summary>The store takes writes.</summary>
    public void Works()
    {
        if (!Volatile.Read(ref _failed))
        {
            return;
        }

        lock (_gate)
        {
            (_failed, _writableSince) = (false, 0);
        }
    }
}
