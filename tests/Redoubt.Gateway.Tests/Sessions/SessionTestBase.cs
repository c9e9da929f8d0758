using Redoubt.Gateway.Tests.Harness;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>A gateway of the test's own before a shared PostgreSQL.</summary>
[Collection(nameof(ShimDatabases))]
public abstract class SessionTestBase(ShimDatabases databases, int major) : IAsyncLifetime
{
    private readonly List<RawClient> _clients = [];

    internal TestDatabase Database { get; private set; } = null!;

    internal TestGateway Gateway { get; private set; } = null!;

    internal TestAgent Agent { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Database = await databases.GetAsync(major);
        Gateway = new TestGateway(Configure);
        Agent = await TestAgent.LinkAsync(Gateway, Database);
        Agent.FixedLogins = await Database.ReadLoginsAsync();
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        _clients.ForEach(client => client.Dispose());
        Agent.Dispose();
        await Gateway.DisposeAsync();
    }

    /// <summary>Asserts that the session has ended with 57P01, and that the message gives a reason.</summary>
    internal static async Task AssertEndedAsync(RawClient client, string reason)
    {
        var last = (await client.ReadUntilReadyAsync()).Last();
        Assert.Equal("FATAL 57P01", $"{ErrorResponse.Field(last.Body, 'S')} {ErrorResponse.Field(last.Body, 'C')}");
        Assert.Contains(reason, ErrorResponse.Field(last.Body, 'M'), StringComparison.Ordinal);
    }

    internal virtual GatewayOptions Configure(GatewayOptions options) => options;

    /// <summary>Also waits until the login has become a session. Until then it counts as busy, and as remaining in a drain.</summary>
    internal async Task<RawClient> LogInAsync(string user = "app", bool tls = false, params string[] parameters)
    {
        var client = await LogInBesideOthersAsync(user, tls, parameters);
        await LoginsEndedAsync();
        return client;
    }

    internal Task LoginsEndedAsync() => Eventually.TrueAsync(() => Gateway.Served.Logins.Count == 0);

    internal async Task<RawClient> LogInBesideOthersAsync(string user, bool tls = false, params string[] parameters)
    {
        var client = await RawClient.ConnectAsync(Gateway.Port);
        lock (_clients)
        {
            _clients.Add(client);
        }

        await (tls ? client.StartTlsAsync() : Task.CompletedTask);
        Assert.Null(await client.LogInAsync(RawClient.Startup(user, RequestCodes.Protocol30, parameters)));
        return client;
    }

    /// <summary>A session of the superuser that does not pass the gateway, and so never moves.</summary>
    internal async Task<RawClient> LogInDirectlyAsync(params string[] parameters)
    {
        var client = await RawClient.ConnectAsync(Database.Server.Port);
        _clients.Add(client);
        Assert.Null(await client.LogInAsync(RawClient.Startup("postgres", RequestCodes.Protocol30, parameters)));
        return client;
    }

    /// <summary>Runs SQL that makes or changes roles.</summary>
    internal async Task AdministerAsync(string sql)
    {
        await Database.ExecuteAsync(sql);
        Agent.FixedLogins = await Database.ReadLoginsAsync();
    }

    /// <summary>Takes every session's backend; all of them must be able to move.</summary>
    internal async Task MoveAsync()
    {
        Assert.Equal(0, (await Agent.DrainAsync(force: false)).Remaining);
        Assert.Empty((await Agent.GetActivityAsync()).Backends);
        await Agent.ReadyAsync();
    }
}
