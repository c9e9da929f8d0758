namespace Redoubt.Storage.Segments;

/// <summary>Whether much log comes just now. Work that no read and no room depends on is then done more slowly (Aurora, SIGMOD 2017, 3.3): a nice value gives
/// way only within a session or a control group, and not at all on the disk. One thread looks, any may ask.</summary>
internal sealed class WriteLoad
{
    /// <summary>A round of five minutes takes an hour.</summary>
    public const int BusySlowdown = 12;

    /// <summary>Bytes of log a second: some dozens of small transactions.</summary>
    private const int BusyRate = 32 << 10;
    private (ulong Scl, long AtMs)? _last;
    private long _quietLooks = int.MaxValue;
    private volatile bool _isHeldBack;

    /// <summary>True while the writer's stream is not read because the apply is behind. What this copy lacks then waits in its socket: from a peer it would come
    /// twice, and pass the bound on what is not applied.</summary>
    public bool IsHeldBack { get => _isHeldBack; set => _isHeldBack = value; }

    /// <summary>By what such work divides its pace now: 1 or <see cref="BusySlowdown"/>.</summary>
    public int Slowdown => Volatile.Read(ref _quietLooks) == 0 ? BusySlowdown : 1;

    /// <summary>True when much came in the last ten seconds: it may have left work.</summary>
    public bool WasBusy => Volatile.Read(ref _quietLooks) < 10;

    /// <summary>The log ends there at this time of a steady clock, ms.</summary>
    public void Look(ulong scl, long nowMs)
    {
        var (before, at) = _last ??= (scl, nowMs);
        if (nowMs - at >= 1_000)
        {
            bool isBusy = scl > before + (ulong)(BusyRate * (nowMs - at) / 1_000);
            Volatile.Write(ref _quietLooks, isBusy ? 0 : _quietLooks + 1);
            _last = (scl, nowMs);
        }
    }
}
