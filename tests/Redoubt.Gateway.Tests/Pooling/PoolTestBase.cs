using System.Text;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Sessions;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>A gateway that pools. With one backend, each change of the client is a handover.</summary>
public abstract class PoolTestBase(ShimDatabases databases, int major) : SessionTestBase(databases, major)
{
    internal Task PoolAsync(int size = 1, int queueLength = 100, int timeoutMs = 600_000) =>
        Agent.SetAsync(Agent.State with { Pool = new PoolPolicy(size, queueLength, timeoutMs) });

    internal Task<GatewayReport> ReportAsync() => Gateway.Served.ReportWithPoolsAsync(default);

    internal Task WaitingAsync(int count) =>
        Eventually.TrueAsync(async () => (await ReportAsync()).Pools?.Sum(pool => pool.Waiting) == count);

    internal Task SleepingAsync(int count) => Eventually.TrueAsync(async () =>
        await Database.ScalarAsync("select count(*) from pg_stat_activity where wait_event = 'PgSleep'") == $"{count}");

    internal async Task CancelAsync(RawClient client)
    {
        using var request = await RawClient.ConnectAsync(Gateway.Port);
        await request.SendAsync(new MessageBuilder().Int32(RequestCodes.Cancel).Bytes(client.Key).ToArray());
        Assert.Null(await request.ReadAsync());
    }

    /// <summary>A pooled session, and a direct one with the same login.</summary>
    internal async Task<Twins> TwinsAsync(string user = "app", bool tls = false, params string[] parameters)
    {
        var direct = await RawClient.ConnectAsync(Database.Server.Port);
        Assert.Null(await direct.LogInAsync(RawClient.Startup(user, RequestCodes.Protocol30, parameters)));
        return new Twins(await LogInAsync(user, tls, parameters), direct);
    }

    /// <summary>PostgreSQL is the oracle: every message of an answer must be the same.</summary>
    internal sealed record Twins(RawClient Pooled, RawClient Direct) : IDisposable
    {
        public Task RunAsync(string sql) => AskAsync(Requests.Query(sql));

        public async Task AskAsync(params byte[][] messages)
        {
            string asked = Printable([.. messages.SelectMany(bytes => bytes)]);
            string expected = Describe(await Direct.AskAsync(messages)), actual = Describe(await Pooled.AskAsync(messages));
            Assert.True(expected == actual, $"{asked}\ndirect: {expected}\npooled: {actual}");
        }

        public void Dispose() => Direct.Dispose();

        private static string Printable(byte[] bytes) =>
            string.Concat(bytes.Select(b => b is >= 32 and < 127 ? $"{(char)b}" : b == 0 ? "." : $"<{b}>"));

        // The order of parameters is that of a private list.
        private static string Describe(List<Message> messages) => string.Join(
            ' ',
            messages.OrderBy(message => message.Type == 'S' ? Encoding.Latin1.GetString(message.Body) : "", StringComparer.Ordinal)
                .Select(message => $"{message.Type}:{Printable(message.Body.ToArray())}"));
    }
}
