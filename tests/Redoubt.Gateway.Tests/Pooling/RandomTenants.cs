using System.Buffers.Binary;
using System.Net;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Postgres.Wire;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>
/// Clients of one role, whose tenants have a schema each and share functions, and their administrator. They act in turn, so that they can
/// share rows and locks. After a migration PostgreSQL itself may keep an old meaning, so older sessions then only occupy backends.
/// </summary>
internal sealed class RandomTenants((int Direct, int Gateway) ports, RandomTenants.Topic topic, Random random) : IDisposable
{
    private const int Clients = 4;
    private const string Endless = "select count(*) from (select generate_series(1, 100000000000)) endless";

    private static readonly string[] Calls =
    [
        "select rounded(9.4949)", "select is_new()", "select by_wrapper()", "select 5::positive", "select nextval('ids')",
        "select sum(n) from items", "select count(*) from secret", "select current_user",
    ];

    private readonly string _role = $"{topic}_app".ToLowerInvariant();
    private readonly TwinSession?[] _sessions = new TwinSession?[Clients];
    private readonly bool[] _isCurrent = new bool[Clients];
    private TwinSession _owner = null!;
    private RawClient _administrator = null!;
    private int _statements;

    /// <summary>What is drawn. A fault that needs many similar steps shows only if there are few others.</summary>
    internal enum Topic
    {
        Functions,
        Statements,
        Cursors,
        Locks,
        All,
    }

    public static async Task RunAsync((int Direct, int Gateway) ports, Topic topic, Random random, int statements)
    {
        using var tenants = new RandomTenants(ports, topic, random);
        await tenants.CreateAsync();
        while (tenants._statements < statements)
        {
            await tenants.StepAsync(random.Next(Clients));
        }
    }

    public void Dispose()
    {
        Array.ForEach([.. _sessions, _owner], session => session?.Dispose());
        _administrator?.Dispose();
    }

    private static byte[] Fetch(int rows) => new MessageBuilder('E').Text("cursor").Int32(rows).ToArray();

    private string SchemaOf(int client) => $"{_role}{(topic == Topic.Statements ? 0 : client % 2)}";

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];

    private async Task CreateAsync()
    {
        _administrator = await PooledServer.LogInAsync(ports.Direct, "postgres", "postgres", []);
        await _administrator.ScalarAsync($"create role {_role} login; create role {_role}_staff");
        _owner = await TwinSession.OpenAsync((ports.Direct, ports.Direct), "postgres", []);
        await _owner.ValuesAsync(string.Concat(Enumerable.Range(0, 2).Select(n => $"""
            create schema {_role}{n} authorization {_role} create table pay (amount numeric(10, {n})) create sequence ids cache 7;
            create type {_role}{n}.state as enum ('new'); create table {_role}{n}.orders as select 'new'::{_role}{n}.state s;
            grant select on {_role}{n}.orders to public;
            create function {_role}{n}.by_wrapper() returns numeric language plpgsql set search_path = {_role}{n}, {_role}
                as 'begin return rounded(1.2345); end';
            """)) + $"""
            create schema {_role} authorization {_role} create table log (place text default 'shared') create table items (n int);
            set search_path = {_role}, {_role}0;
            insert into items select generate_series(1, 5); create table secret (); grant select on secret to {_role}_staff;
            create function rounded(x numeric) returns numeric stable language plpgsql
                as 'declare v pay.amount%type := x; begin return v; end';
            create function is_new() returns bool stable language plpgsql
                as $$declare v state := 'new'; begin return (select s = v from orders); end$$;
            create function fits(int) returns bool immutable return $1 > 0; create domain positive int check (fits(value))
            """);
    }

    private async Task StepAsync(int client)
    {
        if (_sessions[client] is null || (!_isCurrent[client] && random.Next(6) == 0))
        {
            // That setting gives up only table locks.
            string[] options = topic == Topic.Cursors && client % 2 == 1 ? ["options", "-c redoubt.replica_transactions=on"] : [];
            _sessions[client]?.Dispose();
            _sessions[client] = await TwinSession.OpenAsync(ports, _role, ["search_path", $"{SchemaOf(client)},{_role}", .. options]);
            _isCurrent[client] = true;
            await AskAsync(_sessions[client]!, Parse("insert into log default values returning place", "log"), Sync);
        }

        var session = _sessions[client]!;
        await ((topic == Topic.All ? (Topic)random.Next((int)Topic.All) : topic, random.Next(100)) switch
        {
            _ when !_isCurrent[client] => RunAsync(session, Pick("show search_path", "select 1")),
            (Topic.Functions, < 3) => MigrateAsync(Pick(
                $"alter table {SchemaOf(client)}.pay alter amount type numeric(10, {random.Next(4)})",
                $"create or replace function fits(int) returns bool immutable return $1 > {random.Next(10)}")),
            (Topic.Functions, < 6) => _administrator.ScalarAsync(
                Pick($"grant {_role}_staff to {_role}", $"revoke {_role}_staff from {_role}", "select pg_reload_conf()")),
            (Topic.Functions, < 8) => RunAsync(_owner, $"alter sequence {SchemaOf(client)}.ids restart"),
            (Topic.Functions, < 12) => RunAsync(session, Pick($"set local role {_role}_staff; select current_user", "select lastval()")),
            (Topic.Functions, _) => AskAsync(session, Parse(Pick(Calls)), Bind(), Execute, Sync),
            (Topic.Statements, < 6) => MigrateAsync(Pick(
                $"create table {SchemaOf(client)}.log (place text default 'own'); grant all on {SchemaOf(client)}.log to public",
                $"drop table {SchemaOf(client)}.log")),
            (Topic.Statements, _) => AskAsync(session, Bind("log"), Execute, Sync),
            (Topic.Cursors or Topic.Locks, < 6) => InterruptAsync(session),
            (Topic.Cursors, _) => UseCursorAsync(session),
            _ => LockAsync(session),
        });
    }

    private Task RunAsync(TwinSession session, string sql) => AskAsync(session, Query(sql));

    private Task AskAsync(TwinSession session, params byte[][] messages)
    {
        _statements++;
        return session.CompareAsync(new RandomSession.Step(messages, "Z"));
    }

    private Task MigrateAsync(string sql)
    {
        Array.Clear(_isCurrent);
        return RunAsync(_owner, sql);
    }

    private async Task UseCursorAsync(TwinSession session)
    {
        byte[] bind = new MessageBuilder('B').Text("cursor").Text("").Int16(0).Int16(0).Int16(0).ToArray();
        await RunAsync(session, "begin read only");
        var began = await session.ValuesAsync("select now()");
        await AskAsync(session, Parse("select n from items order by 1"), bind, random.Next(3) == 0 ? Fetch(1) : Flush, Sync);
        await RunAsync(_owner, "update items set n = n + 1");
        await AskAsync(session, Fetch(random.Next(3)), Sync);
        Assert.Equal(began, await session.ValuesAsync("select now()"));
        await RunAsync(session, Pick("commit", "rollback"));
    }

    private async Task LockAsync(TwinSession session)
    {
        const string Read = "select sum(n) from items";
        if (random.Next(3) > 0)
        {
            await RunAsync(session, $"begin read only; {Read}");
            await RunAsync(_owner, "begin; lock items nowait");
            await RunAsync(_owner, "rollback");
            await RunAsync(session, $"{Read}; commit");
            return;
        }

        await RunAsync(session, "set lock_timeout = 5");
        await RunAsync(_owner, "begin; lock items");
        await RunAsync(session, Read);
        await RunAsync(_owner, "commit");
        await RunAsync(session, "reset lock_timeout");
        await RunAsync(session, Read);
    }

    // A signal during the parse would end another message than the Execute, so this waits until the query has run for a while.
    private async Task InterruptAsync(TwinSession session)
    {
        bool isBySql = random.Next(2) == 0;
        string sql = Pick(Endless, $"begin read only; savepoint s; {Endless}; commit");
        await session.CompareAsync(new RandomSession.Step([Query(sql), Query("select nextval('ids')")], "Z", 2), CancelAsync);
        await RunAsync(session, "rollback to s");
        await RunAsync(session, "rollback");

        async Task CancelAsync(RawClient client)
        {
            int id = BinaryPrimitives.ReadInt32BigEndian(client.Key);
            string running = $"select count(*) from pg_stat_activity where pid = {id} and state = 'active' and query like '%endless%'"
                + " and wait_event is distinct from 'GatewayQueue' and query_start < now() - interval '150 ms'";
            await Wait.UntilAsync("the running query", async () => await _administrator.ScalarAsync(running) == "1");
            if (isBySql)
            {
                await _administrator.ScalarAsync($"select pg_cancel_backend({id})");
                return;
            }

            using var request = await RawClient.ConnectAsync(((IPEndPoint)client.Socket.RemoteEndPoint!).Port);
            await request.SendAsync(new MessageBuilder().Int32(RequestCodes.Cancel).Bytes(client.Key).ToArray());
            Assert.Null(await request.ReadAsync());
        }
    }
}
