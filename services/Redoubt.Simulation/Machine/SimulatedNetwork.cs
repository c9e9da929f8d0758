using Grpc.Core;

namespace Redoubt.Simulation.Machine;

/// <summary>What is between processes: time, loss, partitions. Processes are numbers; a call that is lost ends by its deadline.</summary>
internal sealed class SimulatedNetwork(SimulatedTime time, Random random)
{
    private const int FirstCompute = 100;
    private readonly HashSet<int> _cutOff = [];
    private readonly HashSet<int> _otherSide = [];
    private readonly HashSet<int> _shunned = [];
    private readonly HashSet<(int From, int To)> _severed = [];

    /// <summary>Messages of a thousand that are lost.</summary>
    public int LossPerMille { get; set; }

    /// <summary>The longest that a message usually takes, ms.</summary>
    public int DelayMs { get; set; } = 5;

    /// <summary>The longest that one message in a hundred takes, ms.</summary>
    public int LongestDelayMs { get; init; } = 2000;

    /// <summary>A call that is lost fails after this time.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Cuts a process off from all others, or connects it again.</summary>
    public void CutOff(int process, bool isCut)
    {
        if (isCut)
        {
            _cutOff.Add(process);
        }
        else
        {
            _cutOff.Remove(process);
        }
    }

    /// <summary>No storage process reaches this one any more; computes do.</summary>
    public void Shun(int process) => _shunned.Add(process);

    /// <summary>It reaches them again.</summary>
    public void Welcome(int process) => _shunned.Remove(process);

    /// <summary>Splits the network: some processes reach each other, and all others each other.</summary>
    public void Split(params int[] side)
    {
        _otherSide.Clear();
        _otherSide.UnionWith(side);
    }

    /// <summary>Breaks the link between two processes, until <see cref="Mend"/>.</summary>
    public void Sever(int one, int other) => _severed.UnionWith([(one, other), (other, one)]);

    /// <summary>Breaks a link in one direction, until <see cref="Mend"/>.</summary>
    public void Block(int from, int to) => _severed.Add((from, to));

    /// <summary>Mends every broken link.</summary>
    public void Mend() => _severed.Clear();

    /// <summary>True when a message arrives now.</summary>
    public bool Carries(int from, int to) => !_severed.Contains((from, to)) && !_cutOff.Contains(from) && !_cutOff.Contains(to)
        && !(_shunned.Contains(from) && to < FirstCompute) && !(_shunned.Contains(to) && from < FirstCompute)
        && _otherSide.Contains(from) == _otherSide.Contains(to) && random.Next(1000) >= LossPerMille;

    /// <summary>How long a message takes: now and then very long.</summary>
    public TimeSpan Delay() => TimeSpan.FromMilliseconds(random.Next(100) == 0 ? random.Next(LongestDelayMs) : random.NextDouble() * DelayMs);

    /// <summary>Of a stream that may break off, so many messages come.</summary>
    public int Reach(int messages) => LossPerMille > 0 && random.Next(50) == 0 ? random.Next(messages) : messages;

    /// <summary>A call and its answer.</summary>
    /// <param name="from">The caller.</param>
    /// <param name="to">The server.</param>
    /// <param name="handle">What the server does; throws <see cref="RpcException"/>. Null: nobody is there.</param>
    /// <param name="deadline">How long the caller waits; null: as long as connections live.</param>
    /// <param name="cancellation">The caller does not want it any more.</param>
    public Task<T> Call<T>(int from, int to, Func<Func<CancellationToken, Task<T>>?> handle, TimeSpan? deadline, CancellationToken cancellation)
    {
        var answer = new TaskCompletionSource<T>();
        var server = new CancellationTokenSource();
        var caller = cancellation.UnsafeRegister(_ => Fail(StatusCode.Cancelled, "cancelled"), null);
        _ = answer.Task.ContinueWith(
            _ => caller.Dispose(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        if (deadline is { } limit)
        {
            time.After(limit, () => Fail(StatusCode.DeadlineExceeded, "deadline"));
        }

        time.After(Delay(), () =>
        {
            if (!Carries(from, to))
            {
                time.After(Patience, () => Fail(StatusCode.Unavailable, "no answer"));
            }
            else if (handle() is { } server)
            {
                _ = AnswerAsync(server);
            }
            else
            {
                time.After(Delay(), () => Fail(StatusCode.Unavailable, "connection refused"));
            }
        });
        return answer.Task;

        async Task AnswerAsync(Func<CancellationToken, Task<T>> work)
        {
            T? result = default;
            RpcException? error = null;
            try
            {
                result = await work(server.Token).ConfigureAwait(false);
            }
            catch (RpcException e)
            {
                error = e;
            }
            catch (Exception e) when (e is CrashException or OperationCanceledException)
            {
                error = new RpcException(new Status(StatusCode.Unavailable, "connection lost"));
            }

            time.After(Delay(), () =>
            {
                if (!Carries(to, from))
                {
                    time.After(Patience, () => Fail(StatusCode.Unavailable, "no answer"));
                }
                else if (error is not null)
                {
                    answer.TrySetException(error);
                }
                else
                {
                    answer.TrySetResult(result!);
                }
            });
        }

        void Fail(StatusCode code, string why)
        {
            if (answer.TrySetException(new RpcException(new Status(code, why))))
            {
                time.After(Delay(), server.Cancel);
            }
        }
    }
}
