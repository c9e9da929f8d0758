using System.Text.Json;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Postgres;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>A parameter that PostgreSQL takes works here, or is refused or gets a warning, and never keeps the cluster down.</summary>
[Full]
public sealed class ParameterEffectsTests
{
    private static readonly string[] Texts = [@"^\d+\.\d+$", @"C:\temp\new\", "it's \"so\"; $$ # Köln € \\'", "a\nwork_mem = 77MB", ""];

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Unusual_parameters_stop_neither_the_agent_nor_a_replica_and_values_stay_text(int version)
    {
        var parameters = new Dictionary<string, string>
        {
            ["Synchronous_Standby_Names"] = "*", ["wal_receiver_create_temp_slot"] = "on", ["sync_replication_slots"] = "on",
            ["hot_standby"] = "off", ["recovery_target_time"] = "2001-01-01", ["max_wal_senders"] = "0", ["wal_receiver_timeout"] = "1",
            ["exit_on_error"] = "on", ["default_transaction_read_only"] = "on", ["search_path"] = "", ["password_encryption"] = "md5",
            ["standard_conforming_strings"] = "off", ["wal_consistency_checking"] = "all", ["track_commit_timestamp"] = "on",
            ["shared_memory_type"] = "sysv", ["max_wal_size"] = "4 GB", ["archive_timeout"] = "0",
        };
        foreach (var (index, text) in Texts.Index())
        {
            parameters[$"my.text{index}"] = text;
        }

        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1), version);
        var settings = new Dictionary<string, string>
        {
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", ParametersFile.Write(parameters)),
            ["REDOUBT_DISK_SIZE_FILE"] = volume.WriteFile("size", "512"),
            ["REDOUBT_SUPERUSER_PASSWORD_FILE"] = volume.WriteFile("superuser", "secret"),
            ["REDOUBT_DECLARED_FILE"] = volume.WriteFile("declared", """{"databases": [{"name": "a", "extensions": ["nix", "hstore"]}]}"""),
        };
        var primary = await volume.StartAgentAsync(@"it's a\tprimary, ""ö""", settings);
        var status = await primary.StatusAsync();
        Assert.Empty(Rejected(status));
        Assert.Equal(
            [
                "hot_standby", "max_wal_senders", "max_wal_size", "password_encryption", "recovery_target_time", "sync_replication_slots",
                "synchronous_standby_names", "wal_receiver_create_temp_slot",
            ],
            Warned(status));
        Assert.Equal("64MB", await primary.QueryAsync("SHOW max_wal_size"));
        Assert.Equal("1", await primary.AskAsync("SELECT count(*) FROM pg_extension WHERE extname = 'hstore'", "postgres", database: "a"));
        foreach (var (index, text) in Texts.Index())
        {
            Assert.Equal(text, await primary.QueryAsync($"SHOW my.text{index}"));
        }

        settings["REDOUBT_ROLE"] = "replica";
        var replica = await volume.StartAgentAsync(@"it's a\treplica", settings);
        await primary.AskAsync("SET synchronous_commit = local; CREATE TABLE public.t AS SELECT generate_series(1, 1000)", "postgres");
        var written = await primary.QueryAsync("SELECT pg_current_wal_flush_lsn()::text");
        await replica.WhenAsync("the replay", s => Wal.Lsn.Parse(s.GetProperty("replayLsn").GetString()!) >= Wal.Lsn.Parse(written));
        Assert.Equal("1000", await replica.AskAsync("SELECT count(*) FROM public.t", "postgres"));

        // The lists name nothing that PostgreSQL does not know.
        var known = (await primary.QueryAsync("SELECT string_agg(name, ' ') FROM pg_settings")).Split(' ');
        List<string> of18 = version < 18 ? ["io_method", "file_copy_method"] : [];
        Assert.Equal(
            ["hosts_file", "include", "include_dir", "include_if_exists", .. of18, "ssl_sni"], // the first and the last are 19's
            FixedParameters.All.Select(p => p.Name).Concat(ParameterWarnings.Names).Except(known));
    }

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task What_would_fail_the_next_start_is_refused_or_raised(int version)
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), version);
        var settings = new Dictionary<string, string>
        {
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", "wal_level = logical\nmax_prepared_transactions = 5\n"),
            ["REDOUBT_SERVER_TLS_DIR"] = volume.MakeCertificates("server"),
        };
        var agent = await volume.StartAgentAsync("compute", settings);
        await agent.ExecuteAsync("SELECT pg_create_logical_replication_slot('l', 'pgoutput'), pg_create_physical_replication_slot('p')");
        await agent.ExecuteAsync("SELECT pg_replication_origin_create('o' || i) FROM generate_series(1, 3) i");
        await agent.ExecuteAsync("SELECT pg_replication_origin_advance('o' || i, '0/1') FROM generate_series(1, 3) i");
        await agent.ExecuteAsync("BEGIN; CREATE TABLE p (); PREPARE TRANSACTION 'x'");

        // Whether there are huge pages is up to the machine.
        string[] hugePages = MachineMemory.HugePagesMib() == 0 ? ["huge_pages"] : [];
        string[] impossible = ["data_checksums", .. hugePages, "session_preload_libraries", "ssl_crl_file", "ssl_ecdh_curve"];
        volume.WriteFile("parameters", string.Concat(impossible.Select(name => $"{name.ToUpperInvariant()} = on\n")));
        Assert.Equal(impossible, Rejected(await agent.WhenAsync("the refusal", s => Rejected(s).Count > 0)));

        // A library that is there while the server runs, and gone when it starts again.
        var library = volume.WriteFile("library.so", "");
        var libraries = await agent.QueryAsync("SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'");
        File.Copy(Path.Combine(libraries, "auto_explain.so"), library, overwrite: true);
        string[] origins = version < 18 ? [] : ["max_active_replication_origins"];
        var limits = string.Concat(origins.Append("max_replication_slots").Select(name => $"{name} = 1\n"));
        volume.WriteFile("parameters", $"{limits}ssl_ciphers = HIGH\nshared_preload_libraries = '{library}'\n");
        var reloaded = await agent.WhenAsync("the reload", s => s.GetProperty("pendingRestart").GetArrayLength() > 0);
        Assert.Empty(Rejected(await agent.StatusAsync()));
        Assert.Contains("wal_level", Warned(reloaded));
        agent.Kill();
        File.Delete(library);
        agent = await volume.StartAgentAsync("compute", settings);
        Assert.Equal(["shared_preload_libraries"], Rejected(await agent.StatusAsync()));

        // It has what was in force: the reloaded values, and none of those that waited for the restart.
        Assert.Equal(("HIGH", "10"), (await agent.QueryAsync("SHOW ssl_ciphers"), await agent.QueryAsync("SHOW max_replication_slots")));
        agent.Kill();
        volume.WriteFile("parameters", limits);
        agent = await volume.StartAgentAsync("compute", settings);
        Assert.Equal([.. origins, "max_prepared_transactions", "max_replication_slots", "wal_level"], Warned(await agent.StatusAsync()));
        Assert.Equal("2 3 1", await agent.QueryAsync(
            "SELECT concat_ws(' ', (SELECT count(*) FROM pg_replication_slots), (SELECT count(*) FROM pg_replication_origin_status), "
            + "(SELECT count(*) FROM pg_prepared_xacts))"));
    }

    [Fact]
    public async Task A_reloaded_parameter_that_only_a_start_finds_wrong_gives_way_to_those_that_were_in_force()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var settings = new Dictionary<string, string> { ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", "") };

        // PostgreSQL counts inherited descriptors against that limit. With too few it starts; with too many the agent's trial fails as
        // well. How many it opens itself depends on its build.
        RealAgent? agent = null;
        const string Limit = "SHOW max_files_per_process";
        for (int inherited = 1; inherited <= 4 && (agent is null || await agent.QueryAsync(Limit) == "64"); inherited++)
        {
            agent?.Kill();
            volume.WriteFile("parameters", "work_mem = 5MB\n");
            agent = await volume.StartAgentAsync("compute", settings);
            volume.WriteFile("parameters", "work_mem = 6MB\nmax_files_per_process = 64\n");
            await agent.WhenAsync("the reload", s => s.GetProperty("pendingRestart").GetArrayLength() > 0);
            agent.Kill();
            string open = string.Join(' ', Enumerable.Range(3, inherited).Select(fd => $"{fd}</dev/null"));
            agent = await volume.StartAgentAsync("compute", settings, prelude: "for fd in {3..99}; do exec {fd}<&-; done; exec " + open);
        }

        Assert.NotNull(agent);
        Assert.Equal(("6MB", "1000"), (await agent.QueryAsync("SHOW work_mem"), await agent.QueryAsync(Limit)));
        Assert.Contains("file descriptors", (await agent.StatusAsync()).GetProperty("message").GetString(), StringComparison.Ordinal);
    }

    private static List<string> Rejected(JsonElement status) =>
        Names(status, "parametersRejected", r => r.GetProperty("name").GetString()!);

    private static List<string> Warned(JsonElement status) => Names(status, "parameterWarnings", w => w.GetString()!.Split(' ')[0]);

    private static List<string> Names(JsonElement status, string member, Func<JsonElement, string> name) =>
        [.. status.GetProperty(member).EnumerateArray().Select(name).Order(StringComparer.Ordinal)];
}
