using Redoubt.Control.Status;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Sleep;

/// <summary>No package has the schedulers for these servers, so the test makes their workers, parameters and tables.</summary>
[Full]
public sealed class ScheduledJobTests
{
    private const string Worker = """
        #include "postgres.h"
        #include "fmgr.h"
        #include "miscadmin.h"
        #include "postmaster/bgworker.h"
        #include "storage/latch.h"
        #include "utils/wait_event.h"

        PG_MODULE_MAGIC;

        PGDLLEXPORT void stay(Datum argument)
        {
            BackgroundWorkerUnblockSignals();
            BackgroundWorkerInitializeConnection("postgres", NULL, 0);
            for (;;) WaitLatch(NULL, WL_EXIT_ON_PM_DEATH, -1, PG_WAIT_EXTENSION);
        }

        PG_FUNCTION_INFO_V1(start_worker);
        Datum start_worker(PG_FUNCTION_ARGS)
        {
            BackgroundWorker worker = {
                .bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
                .bgw_start_time = BgWorkerStart_RecoveryFinished, .bgw_restart_time = BGW_NEVER_RESTART, .bgw_function_name = "stay" };
            strcpy(worker.bgw_library_name, PG_GETARG_CSTRING(0));
            strcpy(worker.bgw_name, PG_GETARG_CSTRING(1));
            strcpy(worker.bgw_type, PG_GETARG_CSTRING(1));
            PG_RETURN_BOOL(RegisterDynamicBackgroundWorker(&worker, NULL));
        }
        """;

    [Fact]
    public async Task A_primary_sleeps_only_when_no_scheduler_has_a_job()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        const string Cron = "cron.database_name = postgres\n";
        var agent = await volume.StartAgentAsync("compute", new Dictionary<string, string>
        {
            ["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings()),
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", $"{Cron}pg_partman_bgw.dbname = postgres\n"),
        });
        string library = await CompileAsync(volume, agent);
        await agent.ExecuteAsync($"""
            CREATE SCHEMA cron; CREATE TABLE cron.job AS SELECT true AS active;
            CREATE FUNCTION start_worker(cstring, cstring) RETURNS bool LANGUAGE c AS '{library}';
            SELECT start_worker('{library}', 'pg_cron launcher'), start_worker('{library}', 'a scheduler')
            """);
        volume.WriteFile("gateway.json", gateway.Settings(sleepAfterMs: 200));
        agent.Signal(ProcessTree.Hangup);
        await agent.WhenKeptAwakeAsync("background worker 'a scheduler' may have jobs");
        await agent.ExecuteAsync("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'a scheduler'");
        await agent.WhenKeptAwakeAsync("background worker 'pg_partman_bgw' may have jobs");
        volume.WriteFile("parameters", Cron);
        agent.Signal(ProcessTree.Hangup);
        await agent.WhenKeptAwakeAsync("pg_cron has an active job");
        await agent.ExecuteAsync("UPDATE cron.job SET active = false");
        await agent.WhenStateAsync(ProcessStates.Sleeping);
    }

    private static async Task<string> CompileAsync(RealVolume volume, RealAgent agent)
    {
        string headers = await agent.QueryAsync("SELECT setting FROM pg_config WHERE name = 'INCLUDEDIR-SERVER'");
        string source = volume.WriteFile("worker.c", Worker);

        // conda-forge builds against a glibc that still had this header.
        string folder = Path.GetDirectoryName(volume.WriteFile("xlocale.h", ""))!;
        var built = await Tool.RunAsync("cc", ["-shared", "-fPIC", "-I", headers, "-idirafter", ".", "-o", "worker.so", source], folder);
        Assert.True(built.ExitCode == 0, built.Error);
        return Path.Combine(folder, "worker.so");
    }
}
