using Redoubt.Gateway.Tests.Harness;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Login;

/// <summary>Gives each test a gateway of its own, whose primary is the shared <see cref="LoginDatabase"/>.</summary>
[Collection(nameof(LoginDatabase))]
public abstract class LinkedGatewayTest(LoginDatabase shared) : IAsyncLifetime
{
    internal TestDatabase Database => shared.Database;

    internal TestGateway Gateway { get; private set; } = null!;

    internal TestAgent Agent { get; private set; } = null!;

    public async ValueTask InitializeAsync() => await StartAsync(options => options);

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        Agent.Dispose();
        await Gateway.DisposeAsync();
    }

    internal static string MessageOf(RawClient client) => ErrorResponse.Field(client.Greeting[^1].Body, 'M')!;

    internal async Task RestartAsync(Func<GatewayOptions, GatewayOptions> configure)
    {
        await DisposeAsync();
        await StartAsync(configure);
    }

    /// <summary>Logs in and leaves; returns the SQLSTATE of a refusal.</summary>
    internal async Task<string?> TryLogInAsync(string user, string password = TestDatabase.Password, string from = "127.0.0.1")
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port, from);
        return await client.LogInAsync(RawClient.Startup(user), password);
    }

    private async Task StartAsync(Func<GatewayOptions, GatewayOptions> configure)
    {
        Gateway = new TestGateway(configure);
        Agent = await TestAgent.LinkAsync(Gateway, Database);
    }
}
