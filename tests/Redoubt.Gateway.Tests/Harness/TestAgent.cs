using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using Npgsql;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Tests.Harness;

/// <summary>An agent's end of a link, for a <see cref="TestDatabase"/>. The test decides when it drains, sleeps and wakes.</summary>
internal sealed class TestAgent : IDisposable
{
    private readonly TestGateway _gateway;
    private readonly TestDatabase _database;
    private readonly GatewayLink _link;
    private readonly ConcurrentDictionary<long, TaskCompletionSource<LinkMessage>> _answers = new();
    private long _lastId;
    private int _wakeRequests;

    private TestAgent(TestGateway gateway, TestDatabase database, GatewayLink link, ComputeState state) =>
        (_gateway, _database, _link, State) = (gateway, database, link, state);

    public ComputeState State { get; private set; }

    public int WakeRequests => Volatile.Read(ref _wakeRequests);

    /// <summary>Answers for logins while it is set, so that the agent needs no connection of PostgreSQL.</summary>
    public Logins? FixedLogins { get; set; }

    /// <summary>Runs for each <see cref="WakeRequest"/>.</summary>
    public Func<Task>? OnWake { get; set; }

    /// <summary>Links as a ready primary, and waits until the gateway has seen that.</summary>
    public static async Task<TestAgent> LinkAsync(
        TestGateway gateway, TestDatabase database, string name = "compute", long epoch = 1, BranchRoute? route = null,
        TlsCredentials? credentials = null)
    {
        credentials ??= route is null ? TestCertificates.ForAgent() : TestCertificates.ForBranch(route.Volume);
        var link = await ConnectAsync(gateway, credentials);
        var state = new ComputeState(name, epoch, ProcessStates.Ready, database.Server.Port) { Route = route?.Name, LeaseMs = 10_000 };
        var agent = new TestAgent(gateway, database, link, state);
        _ = agent.ReceiveAsync();
        await agent.SetAsync(state);
        return agent;
    }

    /// <summary>Connects to the link port; without credentials, without TLS.</summary>
    public static async Task<GatewayLink> ConnectAsync(TestGateway gateway, TlsCredentials? credentials)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(gateway.Server.LinkAddress);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        await (credentials?.AuthenticateGatewayAsync((SslStream)(stream = new SslStream(stream)), default) ?? Task.CompletedTask);
        return new GatewayLink(stream);
    }

    /// <summary>Sends a state, and waits until the gateway has applied it.</summary>
    public async Task SetAsync(ComputeState state)
    {
        await _link.SendAsync(State = state, default);
        await GetActivityAsync();
    }

    /// <summary>Ready in a new epoch, as after a start of PostgreSQL.</summary>
    public Task ReadyAsync() => SetAsync(State with { State = ProcessStates.Ready, Epoch = State.Epoch + 1, Message = null });

    /// <summary>Sends the logins and the state <c>sleeping</c>. PostgreSQL keeps running unless the test stops it.</summary>
    public async Task SleepAsync()
    {
        await _link.SendAsync(FixedLogins ?? await _database.ReadLoginsAsync(), default);
        await SetAsync(State with { State = ProcessStates.Sleeping });
    }

    public async Task<ActivityAnswer> GetActivityAsync() => (ActivityAnswer)await AskAsync(id => new ActivityQuery(id));

    public async Task<DrainAnswer> DrainAsync(bool force = true, int deadlineMs = 60_000) =>
        (DrainAnswer)await AskAsync(id => new DrainRequest(id, deadlineMs, force));

    public async Task<SignalAnswer> TerminateAsync(int processId) =>
        (SignalAnswer)await AskAsync(id => new SignalRequest(id, processId, SessionSignal.Terminate));

    /// <summary>Closes the link, and waits until the gateway does not take this agent for the primary.</summary>
    public Task UnlinkAsync()
    {
        Dispose();
        return Eventually.TrueAsync(() => _gateway.Served.Routes.Find(State.Route ?? "")!.Primary?.State != State);
    }

    public void Dispose() => _link.Dispose();

    private async Task<LinkMessage> AskAsync(Func<long, LinkMessage> request)
    {
        long id = Interlocked.Increment(ref _lastId);
        var answer = _answers[id] = new TaskCompletionSource<LinkMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        await _link.SendAsync(request(id), default);
        return await Wait.ForAsync("the gateway's answer", answer.Task);
    }

    private async Task ReceiveAsync()
    {
        while (await _link.ReceiveAsync(default) is { } message)
        {
            switch (message)
            {
                case LoginQuery query:
                    _ = AnswerAsync(query);
                    break;
                case WakeRequest:
                    Interlocked.Increment(ref _wakeRequests);
                    _ = OnWake?.Invoke();
                    break;
                case ActivityAnswer activity:
                    _answers[activity.Id].SetResult(message);
                    break;
                case SignalAnswer signal:
                    _answers[signal.Id].SetResult(message);
                    break;
                case DrainAnswer drain:
                    _answers[drain.Id].SetResult(message);
                    break;
            }
        }
    }

    private async Task AnswerAsync(LoginQuery query)
    {
        RoleLogin? login;
        try
        {
            var logins = FixedLogins ?? await _database.ReadLoginsAsync();
            login = logins.Roles.FirstOrDefault(role => role.Name == query.Role) ?? new RoleLogin(query.Role, false, null, logins.Others);
        }
        catch (NpgsqlException)
        {
            login = null;
        }

        await _link.SendAsync(new LoginAnswer(query.Id, login), default);
    }
}
