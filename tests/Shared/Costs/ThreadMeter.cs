using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Redoubt.Shared;

/// <summary>
/// Bills a thread's CPU time, and the processes that it forks, to the account of the execution context that runs on it.
/// The runtime reports each change of context, so tests that run side by side on the thread pool are told apart.
/// </summary>
internal sealed class ThreadMeter
{
    /// <summary>Starting a process takes longer, so a shorter slice needs no look at the thread's children.</summary>
    private const double ForkSeconds = 0.0002;

    private static readonly AsyncLocal<CpuAccount?> Context = new(change => (_mine ??= Register()).Switch(change.CurrentValue));
    private static readonly ConcurrentDictionary<ThreadMeter, bool> All = new();

    [ThreadStatic]
    private static ThreadMeter? _mine;

    private static long _billedNanoseconds;

    private readonly Lock _lock = new();
    private readonly string _childrenFile;
    private readonly int _clock;
    private CpuAccount? _account;
    private double _used;

    private ThreadMeter()
    {
        int thread = CurrentThreadId();
        _childrenFile = string.Create(CultureInfo.InvariantCulture, $"/proc/self/task/{thread}/children");

        // MAKE_THREAD_CPUCLOCK(thread, CPUCLOCK_SCHED) of the kernel's posix-timers.h: other threads can read this clock too.
        _clock = (~thread << 3) | 6;
        _used = ReadClock() ?? 0;
    }

    /// <summary>The account of the calling code and of all that it awaits or starts.</summary>
    public static CpuAccount? Current
    {
        get => Context.Value;
        set => Context.Value = value;
    }

    /// <summary>Children of this process, with the account that forked each. The first claim stands.</summary>
    public static ConcurrentDictionary<int, CpuAccount?> Forked { get; } = new();

    /// <summary>All that threads have billed to accounts, in seconds.</summary>
    public static double Billed => Volatile.Read(ref _billedNanoseconds) / 1e9;

    /// <summary>Bills what all threads have used in their present context. A thread may stay in one context for all its life.</summary>
    public static void BillAll()
    {
        foreach (var (meter, _) in All)
        {
            lock (meter._lock)
            {
                if (!meter.Bill(leastForFork: 0))
                {
                    All.TryRemove(meter, out _);
                }
            }
        }
    }

    private static ThreadMeter Register()
    {
        var meter = new ThreadMeter();
        All[meter] = true;
        return meter;
    }

    private void Switch(CpuAccount? next)
    {
        lock (_lock)
        {
            Bill(ForkSeconds);
            _account = next;
        }
    }

    /// <returns>False when the thread has ended.</returns>
    private bool Bill(double leastForFork)
    {
        if (ReadClock() is not { } now)
        {
            return false;
        }

        double slice = now - _used;
        _used = now;
        if (_account is { IsClosed: false })
        {
            _account.AddOwn(slice);
            Interlocked.Add(ref _billedNanoseconds, (long)(slice * 1e9));
        }

        if (slice > leastForFork)
        {
            foreach (string child in ProcFiles.Read(_childrenFile).Split(' ', StringSplitOptions.RemoveEmptyEntries))
            {
                if (Forked.TryAdd(int.Parse(child, CultureInfo.InvariantCulture), _account))
                {
                    _account?.HasForked = true;
                }
            }
        }

        return true;
    }

    private double? ReadClock() => ClockGetTime(_clock, out var time) == 0 ? time.Seconds + (time.Nanoseconds / 1e9) : null;

    [DllImport("libc", EntryPoint = "gettid")]
    private static extern int CurrentThreadId();

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int ClockGetTime(int clock, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
