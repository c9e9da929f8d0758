using System.Collections.Concurrent;
using System.Diagnostics;
using Npgsql;

namespace Redoubt.EndToEnd.Failover;

/// <summary>
/// A client that inserts numbered rows over one connection. While no commit is acknowledged it keeps opening further connections, so a
/// connection that hangs on a lost node does not hide when the database is back.
/// </summary>
internal sealed class RowWriter : IAsyncDisposable
{
    /// <summary>The table, which all writers share.</summary>
    public const string CreateTable = "create table numbers (id bigint primary key)";

    /// <summary>Keeps a primary whose commits wait from running out of connection slots.</summary>
    private const int MostSessions = 6;

    private static readonly TimeSpan RowInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ConnectInterval = TimeSpan.FromMilliseconds(100);
    private static readonly Stopwatch Clock = Stopwatch.StartNew();
    private static long _lastId;

    private readonly NpgsqlDataSource _source;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Commit> _commits = new();
    private readonly ConcurrentQueue<(DateTime Server, TimeSpan Sent)> _reads = new();
    private readonly ConcurrentDictionary<string, int> _errors = new();
    private readonly Task _running;
    private volatile Commit? _last;
    private int _sessions;
    private int _newestSession;

    /// <summary>Starts writing.</summary>
    public RowWriter(string connectionString)
    {
        _source = new NpgsqlDataSourceBuilder(connectionString).ConfigureTypeLoading(types => types.EnableTypeLoading(false)).Build();
        _running = Task.Run(RunAsync);
    }

    /// <summary>The clock of all writers.</summary>
    public static TimeSpan Now => Clock.Elapsed;

    /// <summary>In the order of their acknowledgements.</summary>
    public IReadOnlyList<Commit> Commits => [.. _commits];

    /// <summary>The query that each new connection begins with, where it was answered.</summary>
    public IReadOnlyList<(DateTime Server, TimeSpan Sent)> Reads => [.. _reads];

    /// <summary>What servers answered instead, each beginning with its SQLSTATE.</summary>
    public IReadOnlyList<string> Errors => [.. _errors.Select(error => $"{error.Key} ({error.Value} times)")];

    /// <summary>The longest interval without an acknowledgement between two points in time.</summary>
    public TimeSpan LongestGap(TimeSpan from, TimeSpan to)
    {
        List<TimeSpan> times = [from, .. _commits.Select(c => c.Acknowledged).Where(at => at > from && at < to).Order(), to];
        return times.Zip(times.Skip(1), (earlier, later) => later - earlier).Max();
    }

    /// <summary>Stops writing; what was recorded stays.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _source.DisposeAsync();
    }

    private async Task RunAsync()
    {
        var sessions = new List<Task>();
        using var timer = new PeriodicTimer(ConnectInterval);
        for (int number = 1; !_stop.IsCancellationRequested; await timer.WaitForNextTickAsync())
        {
            if ((_last is not { } last || Now - last.Acknowledged > ConnectInterval) && Volatile.Read(ref _sessions) < MostSessions)
            {
                sessions.RemoveAll(session => session.IsCompletedSuccessfully);
                sessions.Add(SessionAsync(number++));
            }
        }

        await Task.WhenAll(sessions);
    }

    private async Task SessionAsync(int number)
    {
        try
        {
            await using var connection = await _source.OpenConnectionAsync(_stop.Token);
            Interlocked.Increment(ref _sessions);
            try
            {
                await WriteAsync(connection, number);
            }
            finally
            {
                Interlocked.Decrement(ref _sessions);
            }
        }
        catch (PostgresException e)
        {
            _errors.AddOrUpdate($"{e.SqlState}: {e.MessageText}", 1, (_, times) => times + 1);
        }
        catch (Exception e) when (e is NpgsqlException or IOException or TimeoutException or OperationCanceledException)
        {
            // No server was reached, or it went away.
        }
    }

    /// <summary>Writes until a later session has committed.</summary>
    private async Task WriteAsync(NpgsqlConnection connection, int number)
    {
        var sent = Now;
        await using var identify = new NpgsqlCommand("select pg_postmaster_start_time()", connection);
        var server = (DateTime)(await identify.ExecuteScalarAsync(_stop.Token))!;
        _reads.Enqueue((server, sent));
        do
        {
            long id = Interlocked.Increment(ref _lastId);
            await using var insert = new NpgsqlCommand("insert into numbers values ($1)", connection);
            insert.Parameters.Add(new NpgsqlParameter<long> { TypedValue = id });
            sent = Now;
            await insert.ExecuteNonQueryAsync(_stop.Token);
            lock (_commits)
            {
                _commits.Enqueue(_last = new Commit(id, server, sent, Now));
                _newestSession = Math.Max(_newestSession, number);
            }

            await Task.Delay(RowInterval, _stop.Token);
        }
        while (Volatile.Read(ref _newestSession) == number);
    }
}
