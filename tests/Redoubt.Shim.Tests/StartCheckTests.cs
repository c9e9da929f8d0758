using Npgsql;
using Redoubt.Local.Toolchain;

namespace Redoubt.Shim.Tests;

/// <summary>What pgshim does in a PostgreSQL that is not as it assumes (checks.c).</summary>
[Full]
public sealed class StartCheckTests
{
    private const string State = "SELECT current_setting('redoubt.session_state', true)";

    public static TheoryData<int> Majors => Tier.IsQuick ? [18] : [17, 18, 19];

    [Theory]
    [MemberData(nameof(Majors))]
    public async Task A_stock_build_passes_every_check_and_lists_a_sessions_state(int major)
    {
        await using var server = await TestPostgres.InitializeAsync(major);
        var files = new SharedFiles(server.Folder, major);
        await server.StartAsync(await files.EnvironmentAsync());
        await using var session = new NpgsqlConnection(server.ConnectionString() + ";Options=-c redoubt.session_id=1 -c work_mem=5MB");
        await session.OpenAsync();
        await ScalarAsync("SET random_page_cost = 1.5; SET seed = 0.5; PREPARE p AS SELECT 'a'::varchar(3) AS y");
        await ScalarAsync("SELECT pg_replication_origin_create('o'); SELECT pg_replication_origin_session_setup('o')");

        string state = (string)(await ScalarAsync(State))!;
        Assert.All(
            ["\ns random_page_cost 1.5\n", "\nd work_mem 5120 4096\n", "\nx seed\n", "\nx origin\n", " 1/1043.7.100.1:y "],
            line => Assert.Contains(line, state, StringComparison.Ordinal));
        Assert.Contains("\nx seed\n", (string)(await ScalarAsync("SHOW redoubt.session_state"))!, StringComparison.Ordinal);
        if (major >= 19)
        {
            int id = (int)(await ScalarAsync("SELECT pg_backend_pid()"))!;
            Assert.True(id >= 10_000_000);
            await server.QueryAsync($"SELECT pg_replication_origin_session_setup('o', {id}), pg_replication_origin_session_reset()");
        }

        await server.StopAsync();
        Assert.True(files.IsSkipping);
        Assert.Empty(Messages(server));
        Assert.DoesNotContain("still active", server.Log, StringComparison.Ordinal);

        async Task<object?> ScalarAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, session);
            return await command.ExecuteScalarAsync();
        }
    }

    [Theory]
    [MemberData(nameof(Majors))]
    public async Task A_missing_symbol_turns_its_feature_off_once_or_stops_the_start(int major)
    {
        await using var server = await TestPostgres.InitializeAsync(major);
        string stock = server.Bin;
        server.Bin = AlteredPostgres.Without(stock, Path.Combine(server.Folder, "a"), "smgrrelease", "InSecurityRestrictedOperation");
        const string Shared = "does not export InSecurityRestrictedOperation";
        await AssertOffAsync(server, major, null, Shared, "does not export smgrrelease", Shared);

        // Replication slots would not be kept; a copy would not let its users sign in through LDAP.
        foreach (string symbol in (string[])["XLogSetRecordFlags", "ClientAuthInProgress"])
        {
            server.Bin = AlteredPostgres.Without(stock, Path.Combine(server.Folder, symbol), symbol);
            await AssertRefusedAsync(server, major, null, $"does not export {symbol}");
        }
    }

    [Fact]
    public async Task A_wrong_layout_turns_its_feature_off_once_or_stops_the_start()
    {
        await using var server = await TestPostgres.InitializeAsync(18);
        string shim = await AlteredShim.CompileAsync(
            server,
            ("? 144 : 152", "? 152 : 160"),
            ("uint16_t tranche; char rest[126];", "uint16_t tranche; char rest[62];"),
            ("int buf_id; uint32_t state; char rest[36];", "int before, buf_id; uint32_t state; char rest[32];"));
        await AssertOffAsync(
            server, 18, shim, "has an unexpected layout of config_generic", "has an unexpected layout of the buffer mapping's locks",
            "has an unexpected layout of BufferDesc");

        shim = await AlteredShim.CompileAsync(server, ("before[3], catalog_version_no", "before[4], catalog_version_no"));
        await AssertRefusedAsync(server, 18, shim, "has an unexpected layout of pg_control");
    }

    private static string[] Messages(TestPostgres server) =>
        [.. server.Log.Split('\n').Where(line => line.StartsWith("pgshim:", StringComparison.Ordinal))];

    private static async Task AssertOffAsync(TestPostgres server, int major, string? shim, string sessions, string skipping, string usage)
    {
        var files = new SharedFiles(server.Folder, major);
        await server.StartAsync(await files.EnvironmentAsync(shim));
        Assert.Equal(DBNull.Value, await server.QueryAsync(State));

        // This guard does not depend on session moves.
        var refusal = await Assert.ThrowsAsync<PostgresException>(() => server.QueryAsync("SET redoubt.branch = 'b'"));
        Assert.Equal(PostgresErrorCodes.CantChangeRuntimeParam, refusal.SqlState);
        await server.StopAsync();
        Assert.False(files.IsSkipping);
        Assert.Equal(
            [
                $"pgshim: WARNING:  Page usage is not recorded, so a new compute starts with a cold cache: this PostgreSQL {usage}",
                $"pgshim: WARNING:  Record skipping is off, so a replica fetches every page that changes: this PostgreSQL {skipping}",
                $"pgshim: WARNING:  Session moves are off, so a switchover or a restart ends every session: this PostgreSQL {sessions}",
            ],
            Messages(server).Order(StringComparer.Ordinal));
    }

    private static async Task AssertRefusedAsync(TestPostgres server, int major, string? shim, string cause)
    {
        Assert.False(await server.TryStartAsync(await new SharedFiles(server.Folder, major).EnvironmentAsync(shim)));
        await server.StopAsync();
        Assert.StartsWith(
            $"pgshim: FATAL:  Redoubt cannot run this PostgreSQL safely, because it {cause}; use a stock build",
            Messages(server)[^1],
            StringComparison.Ordinal);
    }
}
