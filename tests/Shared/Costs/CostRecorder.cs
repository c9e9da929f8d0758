using System.Collections.Concurrent;
using System.Diagnostics;
using Xunit.v3;

namespace Redoubt.Shared;

/// <summary>
/// Writes each test's CPU time to the journal that <c>REDOUBT_TEST_COSTS</c> names, at once, so that a suite that is stopped leaves its
/// results. The lines have tabs between their fields:
/// <c>suite PID</c>, <c>started NAME UNIX-SECONDS</c>, and <c>ended NAME RESULT OWN-CPU SHARED-CPU WALL-SECONDS</c>.
/// </summary>
internal sealed class CostRecorder : INotifyTestLifecycle, IDisposable
{
    private const string JournalVariable = "REDOUBT_TEST_COSTS";

    /// <summary>The variables that this suite's daemons and the processes of its Kubernetes inherit.</summary>
    private static readonly string[] Marks = [JournalVariable, "KUBE_DIR"];

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);

    private readonly ConcurrentDictionary<string, CpuAccount> _running = new();
    private readonly ProcessMeter _processes = new(
        [.. Marks.Where(name => Environment.GetEnvironmentVariable(name) is { Length: > 0 })
            .Select(name => $"{name}={Environment.GetEnvironmentVariable(name)}")]);

    private readonly Lock _lock = new();
    private readonly TextWriter? _journal;
    private long _sampled = Stopwatch.GetTimestamp();
    private double _unbilledInProcess;
    private volatile bool _isDisposed;

    public CostRecorder()
    {
        if (Environment.GetEnvironmentVariable(JournalVariable) is { Length: > 0 } path)
        {
            _journal = TextWriter.Synchronized(new StreamWriter(path) { AutoFlush = true });
            Write($"suite\t{Environment.ProcessId}");
            Sample();
            new Thread(SampleUntilDisposed) { IsBackground = true, Name = "cost recorder" }.UnsafeStart();
        }
    }

    /// <inheritdoc />
    public void OnTestStarting(IXunitTest test)
    {
        if (_journal is not null)
        {
            ThreadMeter.Current = _running[test.UniqueID] = new CpuAccount();
            Write($"started\t{NameOf(test)}\t{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}");
        }
    }

    /// <inheritdoc />
    public void OnTestFinished(IXunitTest test)
    {
        if (!_running.TryGetValue(test.UniqueID, out var account))
        {
            return;
        }

        ThreadMeter.Current = null;
        ThreadMeter.BillAll();
        if (account.HasForked)
        {
            Sample();
        }

        account.IsClosed = true;
        _running.TryRemove(test.UniqueID, out _);
        double wall = Stopwatch.GetElapsedTime(account.Began).TotalSeconds;
        Write($"ended\t{NameOf(test)}\t{TestContext.Current.TestState?.Result}\t{account.Own:0.00}\t{account.Shared:0.00}\t{wall:0.00}");
    }

    /// <inheritdoc />
    public void Dispose()
    {
        _isDisposed = true;
        _journal?.Dispose();
    }

    private static string NameOf(IXunitTest test) => string.Concat(test.TestDisplayName.Select(c => char.IsControl(c) ? ' ' : c));

    private void Write(FormattableString line) => _journal!.WriteLine(FormattableString.Invariant(line));

    private void SampleUntilDisposed()
    {
        while (!_isDisposed)
        {
            Thread.Sleep(Interval);
            try
            {
                Sample();
            }
            catch (IOException)
            {
                // A test has used up this process's descriptors. The next sample has the time.
            }
        }
    }

    /// <summary>Divides what no test owns among the running tests, by how much of the interval each has run.</summary>
    private void Sample()
    {
        lock (_lock)
        {
            ThreadMeter.BillAll();
            double unbilled = Math.Max(_unbilledInProcess, Environment.CpuUsage.TotalTime.TotalSeconds - ThreadMeter.Billed);
            double shared = _processes.Sample() + unbilled - _unbilledInProcess;
            long now = Stopwatch.GetTimestamp();
            var parts = _running.Values.Select(account => (account, Ticks: now - Math.Max(account.Began, _sampled))).ToList();
            double whole = Math.Max(Math.Max(1, now - _sampled), parts.Sum(part => part.Ticks));
            parts.ForEach(part => part.account.AddShared(shared * Math.Max(0, part.Ticks) / whole));
            (_sampled, _unbilledInProcess) = (now, unbilled);
        }
    }
}
