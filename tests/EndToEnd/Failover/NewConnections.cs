using System.Collections.Concurrent;
using Npgsql;

namespace Redoubt.EndToEnd.Failover;

/// <summary>Opens a connection to one address every second, whether or not the earlier ones hang, and runs a query on it.</summary>
internal sealed class NewConnections : IAsyncDisposable
{
    /// <summary>The gateway holds a client until its server is back. Only one that was led to the lost node waits this out.</summary>
    public const int TimeoutSeconds = 30;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly NpgsqlDataSource _source;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<(TimeSpan Began, TimeSpan Ended, Exception? Error)> _attempts = new();
    private readonly Task _running;

    /// <summary>Starts connecting.</summary>
    public NewConnections(string name, string connectionString)
    {
        Name = name;
        _source = new NpgsqlDataSourceBuilder(connectionString).ConfigureTypeLoading(types => types.EnableTypeLoading(false)).Build();
        _running = Task.Run(RunAsync);
    }

    public string Name { get; }

    /// <summary>Those that have ended, by <see cref="RowWriter.Now"/>.</summary>
    public IReadOnlyList<(TimeSpan Began, TimeSpan Ended, Exception? Error)> Attempts => [.. _attempts];

    public int SuccessesSince(TimeSpan time) => _attempts.Count(a => a.Began > time && a.Error is null);

    /// <summary>Begins no more, and waits for those that have begun.</summary>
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
        var attempts = new List<Task>();
        using var timer = new PeriodicTimer(Interval);
        for (; !_stop.IsCancellationRequested; await timer.WaitForNextTickAsync())
        {
            attempts.Add(AttemptAsync());
        }

        await Task.WhenAll(attempts);
    }

    private async Task AttemptAsync()
    {
        var began = RowWriter.Now;
        try
        {
            // Npgsql's own timeout does not cover a TLS handshake whose peer vanishes.
            await QueryAsync().WaitAsync(TimeSpan.FromSeconds(TimeoutSeconds));
            _attempts.Enqueue((began, RowWriter.Now, null));
        }
        catch (Exception e) when (e is NpgsqlException or IOException or TimeoutException)
        {
            _attempts.Enqueue((began, RowWriter.Now, e));
        }
    }

    private async Task QueryAsync()
    {
        await using var query = _source.CreateCommand("select 1");
        await query.ExecuteScalarAsync();
    }
}
