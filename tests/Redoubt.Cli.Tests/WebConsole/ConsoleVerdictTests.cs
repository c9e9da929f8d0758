using Redoubt.Control.Load;
using Redoubt.WebConsole.Advice;
using Redoubt.WebConsole.Model;

namespace Redoubt.Cli.Tests.WebConsole;

public sealed class ConsoleVerdictTests
{
    private static readonly CommandStyle Local = new("./redoubt", "shop", [], IsKubernetes: false);
    private static readonly CommandStyle Kubernetes = new("kubectl redoubt", "shop", [], IsKubernetes: true);
    private static readonly DateTimeOffset Now = new(2026, 3, 1, 14, 0, 0, TimeSpan.Zero);
    private static readonly LatestSample Idle = new("compute", Now.AddSeconds(-15)) { Connections = 80, ConnectionLimit = 97 };

    /// <summary>The states are those of the copies 0, 1, …, which are in the zones a, b, c, a, b, c. The others are complete.</summary>
    [Theory]
    [InlineData("Ready", "", "Good: All is well: shop is ready, and all 6 copies of storage are complete.")]
    [InlineData("Sleeping", "", "Good: All is well: shop sleeps until a client connects, and all 6 copies of storage are complete.")]
    [InlineData("Stopped", "", "Notice: shop is stopped. start")]
    [InlineData("Recovering", "", "Notice: shop is recovering: the reason. logs")]
    [InlineData("Waiting", "", "Warning: shop cannot start: the reason. status")]
    [InlineData("Degraded: parameters", "", "Warning: shop serves, but is degraded: the reason. status")]
    [InlineData("Failed", "", "Critical: shop has failed: the reason. logs")]
    [InlineData("Degraded", "stopped", "Warning: s0 is down; shop still serves, on 5 of 6 copies of storage. startProcess s0")]
    [InlineData("Ready", "behind repairing",
        "Warning: s0 and s1 are catching up; shop still serves, on 4 of 6 copies of storage, with none to spare. storageLogs s0")]
    [InlineData("Degraded", "stopped complete complete stopped",
        "Warning: Zone a is down; shop still serves, on 4 of 6 copies of storage, with none to spare. startProcess zone-a")]
    [InlineData("Unavailable", "failed failed failed",
        "Critical: shop cannot commit: 3 of 6 copies of storage are complete, and a commit needs 4. storageLogs s0")]
    [InlineData("Starting", "stopped stopped stopped",
        "Critical: shop cannot commit: 3 of 6 copies of storage are complete, and a commit needs 4. startProcess s0")]
    [InlineData("Recovering", "missing unreachable failed",
        "Critical: shop cannot commit: 3 of 6 copies of storage are complete, and a commit needs 4. storageLogs s0")]
    [InlineData("Sleeping", "restarting restarting restarting",
        "Critical: shop cannot commit: 3 of 6 copies of storage are complete, and a commit needs 4. storageLogs s0")]
    [InlineData("Starting", "starting starting starting stopped", "Notice: shop is starting: the reason. logs")]
    [InlineData("Creating", "missing missing missing", "Notice: shop is being created: the reason. logs")]
    public void The_verdict_is_one_sentence_with_what_to_do(string phase, string states, string expected)
    {
        var verdict = Verdict.Of(Cluster(phase, states), Local, Load(Idle))[0];
        Assert.Equal(expected, $"{verdict.Severity}: {verdict.Sentence} {verdict.Command} {verdict.Subject}".TrimEnd());
    }

    [Fact]
    public void A_ready_cluster_is_not_well_while_anything_needs_a_look()
    {
        var ready = Cluster("Ready", "");
        MemberView replica = new() { Name = "r", Role = "replica", State = "ready" };
        (ClusterView Cluster, string Sentence)[] cases =
        [
            (ready with { Archive = new() { Problem = "access denied" } }, "Backups are at risk: access denied."),
            (ready with { History = new("1d", null, 0, "it is full.") }, "The history window is shorter than asked: it is full."),
            (ready with { Streams = [new() { Name = "o", State = "Stopped", Message = "no key" }] }, "Stream o is stopped: no key."),
            (ready with { Streams = [new() { Name = "o", State = "Streaming", SlotWarning = "80" }] }, "Stream o may lose its slot: 80."),
            (ready with { Members = [.. ready.Members, replica with { LagMs = 42_000 }] }, "r is 42 s behind the primary."),
            (ready with { Members = [.. ready.Members, replica with { State = "unreachable" }] }, "r is unreachable."),
            (ready with { Pools = [new() { Database = "app", Role = "web", LongestWaitMs = 9000 }] },
                "Clients have waited up to 9 s for the pool of role web in app."),
            (ready with { Warnings = ["Collations have changed"], Activities = ["An import runs"] }, "Collations have changed."),
        ];
        foreach (var (cluster, sentence) in cases)
        {
            var verdict = Verdict.Of(cluster, Kubernetes, Load(Idle))[0];
            Assert.Equal((Severity.Warning, sentence), (verdict.Severity, verdict.Sentence));
            Assert.Contains(verdict.Command!, CommandTemplates.Of(Kubernetes).Keys);
        }
    }

    [Fact]
    public void The_verdict_is_not_that_all_is_well_while_something_is_not_known()
    {
        var ready = Cluster("Ready", "");
        (ClusterView Cluster, Severity Severity, string Words)[] cases =
        [
            (ready with { StreamsProblem = "forbidden" }, Severity.Notice, "is known: you may not list its change streams."),
            (ready with { Archive = new() }, Severity.Notice, "its archive has not reported"),
            (ready with { History = HistoryWindowView.Of("1d", new() { Message = "too few" }) }, Severity.Notice, "report the history"),
            (ready with { IsOutdated = true }, Severity.Notice, "is known: the operator has not reported on the last change"),
            (ready with { Members = [.. ready.Members.SkipLast(1)] }, Severity.Notice, "only 5 of its 6 copies"),
            (ready with { UnattendedSince = DateTimeOffset.UnixEpoch }, Severity.Warning, "after shop since 1970-01-01 00:00 UTC"),
        ];
        foreach (var (cluster, severity, words) in cases)
        {
            var verdict = Assert.Single(Verdict.Of(cluster, Kubernetes, Load(Idle)));
            Assert.Equal(severity, verdict.Severity);
            Assert.Contains(words, verdict.Sentence, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("KEY: nobody answers", "nobody answers")]
    [InlineData("WAL archiving is stalled (s3://b/p/KEY: denied)", "WAL archiving is stalled (s3://b/p/…: denied)")]
    [InlineData("/mnt/KEY cannot be written: '/mnt/KEY.tmp' is denied", "/mnt/… cannot be written: '/mnt/…' is denied")]
    public void A_problem_of_the_archive_names_no_object(string reported, string shown)
    {
        string problem = reported.Replace("KEY", $"{Guid.NewGuid()}/log/0/00000000014f33d8-00000000014f3330", StringComparison.Ordinal);
        var verdict = Verdict.Of(Cluster("Ready", "") with { Archive = new() { Problem = problem } }, Local, Load(Idle))[0];
        Assert.Equal($"Backups are at risk: {shown}.", verdict.Sentence);
    }

    [Fact]
    public void The_worst_finding_comes_first()
    {
        var cluster = Cluster("Degraded", "stopped");
        cluster = cluster with { Members = [.. cluster.Members.SkipLast(1), cluster.Members[^1] with { Disk = new(9, 0, "full", null) }] };
        var findings = Verdict.Of(cluster, Kubernetes, Load(Idle));
        Assert.Equal([Severity.Critical, Severity.Warning], findings.Select(finding => finding.Severity));
        Assert.Equal("s5 is short of disk space.", findings[0].Sentence);
        Assert.Equal("storageLogs", findings[1].Command);
    }

    [Fact]
    public void All_is_well_only_while_a_recent_sample_shows_that_clients_are_served()
    {
        LockBlocker blocker = new()
        {
            Pid = 42, User = "ada", Application = "psql", State = "idle in transaction", Query = "LOCK t", BlockedQuery = "TABLE t",
            WaitedSeconds = 240, From = Now.AddSeconds(-30), To = Now,
        };
        var blocked = Idle with { Active = 8, Waiting = 8, Blocker = blocker };
        var brief = blocked with { Blocker = blocker with { From = Now.AddSeconds(-2) } };
        (RecentLoad Load, Severity Severity, string Words)[] cases =
        [
            (Load(blocked), Severity.Warning, "8 of 8 active sessions on compute wait for a lock: "
                + "PID 42 (user ada, application psql, idle in transaction) has blocked others for at least 30 s."),
            (Load(blocked), Severity.Warning, "pg_terminate_backend(42)"),
            (Load(blocked with { Blocker = blocker with { Pid = 0, State = "prepared transaction" } }), Severity.Warning, "PREPARED"),
            (Load(Idle with { Blocker = blocker }), Severity.Warning, "wait for a lock again and again: PID 42"),
            (Load(brief), Severity.Good, "All is well"),
            (Load(brief with { ContendedSeconds = 12 }), Severity.Warning, "The blocker changes; the last was PID 42"),
            (Load(Idle with { Connections = 90 }), Severity.Warning, "90 of 97"),
            (Load(Idle with { Connections = 97 }), Severity.Critical, "compute refuses new clients"),
            (Load(blocked with { Time = Now.AddSeconds(-31) }), Severity.Notice, "no recent sample of compute"),
            (Load(blocked with { Instance = "former" }), Severity.Notice, "no recent sample of compute"),
            (new(Load().Report! with { Warnings = ["Load history is off."] }), Severity.Notice, "Load history is off."),
            (new(Problem: "Ask for pods/exec."), Severity.Notice, "cannot be read. Ask for pods/exec."),
            (new(), Severity.Notice, "not answered yet"),
        ];
        foreach (var (load, severity, words) in cases)
        {
            var verdict = Assert.Single(Verdict.Of(Cluster("Ready", ""), Local, load));
            Assert.Contains(words, $"{verdict.Sentence} {verdict.Advice} {verdict.Sql}", StringComparison.Ordinal);
            Assert.Equal(severity, verdict.Severity);
        }
    }

    private static RecentLoad Load(params LatestSample[] latest) => new(new()
    {
        From = Now.AddMinutes(-5), To = Now, StepSeconds = 5, By = LoadDimension.Wait, Average = 0, Total = [], Series = [], Queries = [],
        Blockers = [], Gaps = [], Instances = [], Warnings = [], Latest = latest,
    });

    private static ClusterView Cluster(string phase, string states) => new()
    {
        Phase = phase,
        Message = "the reason",
        Copies = 6,
        WriteQuorum = 4,
        Members =
        [
            new() { Name = "compute", Role = "primary", State = "ready" },
            .. Enumerable.Range(0, 6).Select(copy => new MemberView
            {
                Name = $"s{copy}",
                Role = "storage",
                Zone = $"{"abc"[copy % 3]}",
                State = states.Split(' ', StringSplitOptions.RemoveEmptyEntries).ElementAtOrDefault(copy) ?? "complete",
            }),
        ],
    };
}
